/*
 * Preloaded library of the image: keeps its nft 1.0.6 from crashing on sets that a newer nft has written.
 *
 * nft stores the `typeof` expression of a set in the set's user data, and parses that of all sets in all tables before each
 * command. Since 1.1.3 it also stores one for sets with a plain `type`, on which older versions call a null pointer
 * (kubernetes/kubernetes#136786). Without the expression, nft uses the type that the kernel reports.
 *
 * Debian 12 has no fixed package. Debian 13's nft would write such sets itself, and crash the nft of nodes and of kube-proxy.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/* Attributes of a set in libnftnl (set.h), and types of its user data (udata.h). */
enum { SET_TABLE = 0, SET_USERDATA = 13 };
enum { KEY_TYPEOF = 3, DATA_TYPEOF = 4, IGNORED = 255 };
/* nft's number for the expression that a plain `type` has (enum expr_types). */
static const uint32_t EXPR_VALUE = 4;

/* User data is a list of these. The value of a `typeof` is such a list, too: first the number of the expression. */
struct attribute {
  uint8_t type;
  uint8_t length;
  uint8_t value[];
};

static bool is_plain_type(const struct attribute *typeof_attribute) {
  const struct attribute *number = (const void *)typeof_attribute->value;
  return typeof_attribute->length >= sizeof *number + sizeof EXPR_VALUE &&
         memcmp(number->value, &EXPR_VALUE, sizeof EXPR_VALUE) == 0;
}

/*
 * Hides all expressions in other tables, including those of future versions. The maps of a former release need theirs. But our table
 * may have plain types from a newer nft, too: after the node has loaded a saved rule set.
 */
static void hide_expressions(uint8_t *data, uint32_t length, bool is_our_table) {
  uint32_t offset = 0;
  while (offset + sizeof(struct attribute) <= length) {
    struct attribute *it = (void *)(data + offset);
    offset += sizeof *it + it->length;
    if (offset > length) return;
    bool is_typeof = it->type == KEY_TYPEOF || it->type == DATA_TYPEOF;
    if (is_typeof && (!is_our_table || is_plain_type(it))) it->type = IGNORED;
  }
}

/* Wraps the function of libnftnl. Changes only the copy of the set in this process, not the kernel. */
const void *nftnl_set_get_data(const void *set, uint16_t name, uint32_t *length) {
  void *(*get)(const void *, uint16_t, uint32_t *) = dlsym(RTLD_NEXT, "nftnl_set_get_data");
  void *data = get(set, name, length);
  if (name == SET_USERDATA && data != NULL) {
    uint32_t table_length;
    const char *table = get(set, SET_TABLE, &table_length);
    hide_expressions(data, *length, table != NULL && strcmp(table, "bellwether") == 0);
  }
  return data;
}

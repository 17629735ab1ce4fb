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
#include <stddef.h>
#include <stdint.h>

/* An attribute of a set in libnftnl (set.h), and types of its user data (udata.h). */
enum { SET_USERDATA = 13 };
enum { KEY_TYPEOF = 3, DATA_TYPEOF = 4, IGNORED = 255 };

/* User data is a list of these. */
struct attribute {
  uint8_t type;
  uint8_t length;
  uint8_t value[];
};

/* Hides all expressions, including those of future versions. Our own sets have plain types, and need none. */
static void hide_expressions(uint8_t *data, uint32_t length) {
  uint32_t offset = 0;
  while (offset + sizeof(struct attribute) <= length) {
    struct attribute *it = (void *)(data + offset);
    offset += sizeof *it + it->length;
    if (offset > length) return;
    if (it->type == KEY_TYPEOF || it->type == DATA_TYPEOF) it->type = IGNORED;
  }
}

/* Wraps the function of libnftnl. Changes only the copy of the set in this process, not the kernel. */
const void *nftnl_set_get_data(const void *set, uint16_t name, uint32_t *length) {
  void *(*get)(const void *, uint16_t, uint32_t *) = dlsym(RTLD_NEXT, "nftnl_set_get_data");
  void *data = get(set, name, length);
  if (name == SET_USERDATA && data != NULL) hide_expressions(data, *length);
  return data;
}

/**
 * The TTL says how far a forwarded packet has come. Each copy has one less than its rule has set. So an asked node gets the
 * value - 1, and what it returns arrives with the value - 2.
 */

/** The nodes are asked with these values, one after another. The last ones suffice for a pod on a third node. */
export const QUESTIONS = [14, 11, 8, 5] as const
/** A confirmation (confirmation.ts) looks like the last question, so every release returns it. */
export const CONFIRM = QUESTIONS[3]
/**
 * Releases up to 8fc99668 ask with this value. They expect that the other node returns UDP, with RETURN_TTL, and asks the next one
 * about TCP.
 */
export const FORMER_QUESTION = 16
/** Packets of clients arrive with more. */
export const RETURN_TTL = 32

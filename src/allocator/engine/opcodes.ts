/**
 * The instruction set of an engine. A program is a sequence of doubles: an opcode, then its operands; `K` stands for
 * one vector of `kinds` amounts. Codes are append-only and identical in `native/core/opcodes.h`.
 */
export const Op = {
  /** K: totals of the cluster, against which every share is measured. */
  SET_TOTALS: 1,
  /** K of 0 or 1: kinds that do not count for shares. */
  SET_UNFAIR_KINDS: 2,
  /** node, parent (-1: a root), label, state, weight. */
  ADD_NODE: 3,
  /** node (a leaf or an internal node without children). */
  REMOVE_NODE: 4,
  /** node, state. */
  SET_NODE_STATE: 5,
  /** node, weight > 0. */
  SET_NODE_WEIGHT: 6,
  /** node, label: order among siblings of equal share and grants. Relabelling keeps the order of siblings. */
  SET_NODE_LABEL: 7,
  /** node, grants, K: adds to the node and all its ancestors. */
  ALLOCATE: 8,
  /** node, grants, K: adds to this node alone (structure changes, restoring). */
  ADJUST_NODE: 9,
  /** role, roleNode (-1: none), frameworkRoot (-1: none), parentRole (-1: top level), treeSalt. */
  SET_ROLE: 10,
  /** role. */
  REMOVE_ROLE: 11,
  /** role, K guarantees, K limits (Infinity: no limit). Top-level roles only. */
  SET_QUOTA: 12,
  /** role, K: adds to the quota consumption of the role's top-level ancestor. */
  CONSUME: 13,
  /**
   * client, frameworkNode, role, lacks (bits of AgentBar), can (bits of LotBar), minimum set, constraint (-1: none).
   */
  SET_CLIENT: 14,
  /** client. */
  REMOVE_CLIENT: 15,
  /** agent, ordinal, offerable (0 or 1), bars (bits of AgentBar). */
  SET_AGENT: 16,
  /** agent. */
  REMOVE_AGENT: 17,
  /** agent, K plain amounts, lots, then per lot: descriptor, kind, flags, role (-1), amount, value (-1). */
  SET_AVAILABLE: 18,
  /** refusal, agent, K plain amounts, lots, then per lot: descriptor, amount, value (-1). */
  ADD_REFUSAL: 19,
  /** refusal. */
  REMOVE_REFUSAL: 20,
  /** refusal, client, refused: 1 adds a filter of the client, 0 removes one. */
  SET_REFUSED: 21,
  /** minimum set, alternatives, then per alternative: entries, then per entry: kind, amount. */
  SET_MINIMUM: 22,
  /** constraint, agent, excluded (0 or 1). */
  SET_EXCLUDED: 23,
  /** agent: a candidate of the next cycle over named agents. */
  NAME_AGENT: 24,
  /** client, agent, descriptor, kind, amount, copies (may be negative): a shared lot counts once per sorter node. */
  HOLD_SHARED: 25,
  /** from, to: gives `to` the amounts, grants and shared copies of `from`. */
  COPY_NODE: 26,
  /**
   * client, grants, K, K quota-governed: adds to the client's leaf, the role's leaf and their ancestors, and the second
   * vector to the quota consumption.
   */
  HOLD: 27,
  /** node, agent, descriptor, kind, amount, copies: as HOLD_SHARED, for one leaf of a sorter without agents. */
  HOLD_SHARED_NODE: 28,
  /** value, numbers, then begin and end of each range: the content of a non-scalar lot. Defined once. */
  DEFINE_VALUE: 29,
  /** client, limit (-1: none): maximum number of further grants, until the next limit. A new client has none. */
  SET_ROOM: 30,
  /** grants (0: unlimited): the maximum number of grants in a cycle; agents that it did not visit stay open. */
  SET_MOST_GRANTS: 31,
  /**
   * node, usage >= 0: past use, or the rank of a priority, added to the node's dominant share. H-DRF ignores it. A new
   * node has none.
   */
  SET_NODE_USAGE: 32,
  /**
   * client, requests (-1: it states no demand), then per request: constraint (-1: none), wanted tasks, entries, then
   * per entry: kind, amount > 0. A new client states none.
   */
  SET_DEMAND: 33,
  /**
   * client, agent, refusal (-1: none): the client returns all that the last grant on the agent gave it, and declined
   * it. Only after a grant of all resources (`GRANT_WHOLE`) and before the next SET_AVAILABLE; otherwise nothing
   * returns.
   */
  RECOVER: 34,
  /** from, agents, then each agent: gives them what `from` has available, or had before a grant of all resources. */
  COPY_AVAILABLE: 35,
  /** word, 32 bits: as NAME_AGENT for the agent `32 * word + i` of each bit i. Unknown agents have no effect. */
  NAME_AGENTS: 36,
  /** constraint: it excludes all agents that exist now. */
  EXCLUDE_ALL: 37,
  /** agents (-1, as in a new engine: any number): with more, cycles with a limit on grants use the permuted order. */
  SET_MAX_HASHED: 38,
  /** client, grants: how many it may get without room, in cycles that allow it. A new client has 0. */
  SET_OVERDRAFT: 39,
  /** In the next cycle, a client without room gets grants from its overdraft. All candidates of that cycle are open. */
  ALLOW_OVERDRAFT: 40,
  /** client: its demand is a gang until the next SET_DEMAND, so it takes all that fits on a contended agent. */
  MARK_GANG: 41,
} as const;

/** States of a sorter node. */
export const NodeState = { FREE: 0, INTERNAL: 1, ACTIVE: 2, INACTIVE: 3 } as const;

export const LotFlag = {
  NON_SCALAR: 1,
  RESERVED: 2,
  REVOCABLE: 4,
  SHARED: 8,
  REFINED: 16,
  INDIVISIBLE: 32,
  /** With disk information or a resource provider: not interchangeable with other amounts of its kind. */
  SPECIAL: 64,
} as const;

/** Lot flags that need a capability of the client; without it the lot is not offered. */
export const LOT_BARS = LotFlag.REVOCABLE | LotFlag.SHARED | LotFlag.REFINED;

/** Requirements of an agent (`bars`) and missing capabilities of a client (`lacks`): a common bit excludes the pair. */
export const AgentBar = { GPU: 1, REMOTE_REGION: 2, NOT_MULTI_ROLE: 4, NOT_HIERARCHICAL: 8 } as const;

/**
 * The instruction set of an engine. A program is a sequence of doubles: an opcode, then its operands. Codes are never
 * reused, and are the same in `native/core/opcodes.h`.
 *
 * The comment on each operation lists its operands in order, then says what it does. `K` stands for a vector of `kinds`
 * amounts. `V` stands for a value: the length of its packed lots, then the lots (packed-lots.ts); or only
 * `SAME_VALUE`.
 *
 * An operation that has an output replaces the output of earlier operations. The caller reads it from
 * `AllocationEngine.amounts`.
 */
export const Op = {
  /** K. Sets the totals of the cluster, against which every share is measured. */
  SET_TOTALS: 1,
  /** K. Sets the kinds that do not count for shares: 1 for those, 0 for the others. */
  SET_UNFAIR_KINDS: 2,
  /** node, parent (-1 for a root), label, state, weight. */
  ADD_NODE: 3,
  /** node. The node must have no children. */
  REMOVE_NODE: 4,
  /** node, state. */
  SET_NODE_STATE: 5,
  /** node, weight > 0. */
  SET_NODE_WEIGHT: 6,
  /** node, label. Sets the label, which orders siblings that have equal shares and grants. */
  SET_NODE_LABEL: 7,
  /** node, grants, K. Adds the grants and amounts to the node and all its ancestors. */
  ALLOCATE: 8,
  /** node, grants, K. Adds the grants and amounts to this node alone, when a tree is restructured or restored. */
  ADJUST_NODE: 9,
  /** role, roleNode (-1: none), frameworkRoot (-1: none), parentRole (-1: top level), treeSalt. */
  SET_ROLE: 10,
  /** role, K guarantees, K limits (Infinity: no limit). Only top-level roles have a quota. */
  SET_QUOTA: 12,
  /** role, K. Adds the amounts to the quota consumption of the role's top-level ancestor. */
  CONSUME: 13,
  /**
   * client, frameworkNode, role, lacks (bits of `AgentBar`), can (bits of `LOT_BARS`), minimum set, constraint (-1:
   * none).
   */
  SET_CLIENT: 14,
  /** client. The client must hold no resources. */
  REMOVE_CLIENT: 15,
  /** agent, ordinal, offerable (0 or 1), bars (bits of AgentBar). */
  SET_AGENT: 16,
  /** agent. The agent must have no refusals. Its holdings are removed. */
  REMOVE_AGENT: 17,
  /** minimum set, alternatives, then per alternative: entries, then per entry: kind, amount. */
  SET_MINIMUM: 22,
  /** constraint, agent, excluded (0 or 1). */
  SET_EXCLUDED: 23,
  /** agent. Adds the agent to the named agents, which the next cycle considers if it does not run over all agents. */
  NAME_AGENT: 24,
  /** from, to. Gives the node `to` the amounts, grants and shared copies of the node `from`. */
  COPY_NODE: 26,
  /**
   * client, grants, K, K. Adds the grants and the first vector to the client's leaf, the role's leaf and their
   * ancestors. Adds the second vector to the quota consumption. The ledger does not change.
   */
  HOLD: 27,
  /**
   * node, agent, descriptor, kind, amount, copies (may be negative). Counts copies of a shared lot for a sorter node.
   * This is for sorters that are used without a ledger.
   */
  HOLD_SHARED_NODE: 28,
  /** client, limit (-1: none). Sets how many more grants the client may get. A new client has no limit. */
  SET_ROOM: 30,
  /**
   * grants (0: no limit). Sets the maximum number of grants in a cycle. Agents that a cycle does not reach stay open.
   */
  SET_MOST_GRANTS: 31,
  /**
   * node, usage >= 0. Sets the node's past use, or the rank of its priority, which is added to its dominant share.
   * H-DRF ignores the usage. A new node has the usage 0.
   */
  SET_NODE_USAGE: 32,
  /**
   * client, requests (-1: the client states no demand), then per request: constraint (-1: none), wanted tasks, entries,
   * then per entry: kind, amount > 0. A new client states no demand.
   */
  SET_DEMAND: 33,
  /**
   * word, 32 bits. Like NAME_AGENT, for the agent `32 * word + i` of each bit i that is set. Unknown agents are
   * ignored.
   */
  NAME_AGENTS: 36,
  /** constraint. Makes the constraint exclude all agents that exist now. */
  EXCLUDE_ALL: 37,
  /**
   * agents (-1: never, as in a new engine). With more agents than this, a cycle uses the permuted order if grants are
   * limited or a client states its demand.
   */
  SET_MAX_HASHED: 38,
  /**
   * client, grants. Sets the overdraft: how many grants the client may get beyond its grant limit, in cycles that allow
   * overdrafts. A new client has an overdraft of 0.
   */
  SET_OVERDRAFT: 39,
  /**
   * No operands. In the next cycle, a client that has reached its grant limit gets grants from its overdraft. That
   * cycle opens all agents that it considers.
   */
  ALLOW_OVERDRAFT: 40,
  /**
   * client. Marks the client's demand as a gang until the next SET_DEMAND. A gang takes all that fits on an agent, even
   * if other clients compete for it.
   */
  MARK_GANG: 41,
  /**
   * descriptor (the next free number), then either an earlier descriptor of the same resource, or else -1, kind, flags,
   * role (-1: none), unit, the length of the key, and the key. `EngineDescriptor` explains these fields.
   */
  DEFINE_DESCRIPTOR: 42,
  /** V, the number of agents, then each agent. Replaces the totals of these agents. Their holdings stay. */
  SET_AGENT_TOTALS: 43,
  /** client, agent, grants, V. Gives the resources to the client outside of a cycle, even if they are not free. */
  ADD_HOLDING: 44,
  /** agent, V. Records that a framework that is not a client yet holds the resources. */
  ADD_UNCLAIMED: 45,
  /** agent. Removes all holdings that ADD_UNCLAIMED has added on the agent. */
  DROP_UNCLAIMED: 46,
  /** agent, V. Replaces the resources that cycles must not offer on the agent. */
  WITHHOLD: 47,
  /** V. Stages a value for the next RELEASE. Staged values, returns and uses are each numbered from 0. */
  STAGE_VALUE: 48,
  /**
   * client, agent, staged value, declined (0 or 1). Stages a return: the next RELEASE takes the value from the client.
   */
  STAGE_RETURN: 49,
  /** staged return, staged value. Stages a use: the client keeps this part of the returned resources. */
  STAGE_USE: 50,
  /**
   * only check (0 or 1). Releases all staged returns or none of them, and discards all that was staged. Output: a
   * `ReleaseVerdict` and its number; then for each released return the refusal of its filter (-1: none).
   */
  RELEASE: 51,
  /** client. Releases all holdings of the client. Output: their number, then their agents. */
  RELEASE_CLIENT: 52,
  /** client, agent, V. Adds an offer filter, because the client has declined the resources. Output: the refusal. */
  ADD_FILTER: 53,
  /** refusal, client. Ends one filter of the client. The refusal is removed with its last filter. */
  END_FILTER: 54,
  /** agent. Output: overcommitted (0 or 1), then V with the free resources, including withheld ones. */
  READ_FREE: 55,
  /** client, agent. Output: V with the resources that the client holds on the agent. */
  READ_HOLDING: 56,
  /** agent. Output: the number of holdings, then per holding, oldest first: client (-1: unclaimed), V. */
  READ_HOLDINGS: 57,
  /** client. Output: the number of agents on which the client holds resources. */
  COUNT_HOLDINGS: 58,
  /** agent, V. Output: the agent's refusals that contain the resources, then -1. */
  FIND_REFUSALS: 59,
  /** refusal. Output: agent, V. */
  READ_REFUSAL: 60,
  /**
   * No operands. Output: the number of values in the ledger, and the cells allocated for them. Tests use it to find
   * leaks.
   */
  READ_MEMORY: 61,
  /**
   * kind of cpus, kind of memory, the number of families, then per family: tier, ratio > 0. Families have no effect
   * unless there are at least two.
   */
  SET_FAMILIES: 62,
  /** agent, family. An agent is in the first family until this operation moves it. */
  SET_AGENT_FAMILY: 63,
  /** The index of a value in the grants of the last cycle. Like STAGE_VALUE, but the lots need not be copied. */
  STAGE_GRANTED: 64,
  /** client, 0 or 1: whether the client has declined an offer, so that families do not count for it. A new one has not. */
  SET_DECLINED: 65,
  /** client. Output: the number of its holdings, then per holding, by the agents' numbers: agent, V. */
  READ_CLIENT: 66,
  /** client, agent. Output: 1 if one of the client's filters covers all that is free on the agent, else 0. */
  REFUSES_FREE: 67,
} as const;

/** In the place of a value's length, this number repeats the last value that the same program has spelled out. */
export const SAME_VALUE = -1;

/** The results of `Op.RELEASE`. In the output, a number follows the verdict. */
export const ReleaseVerdict = {
  /** All returns and uses are valid. The number is the count of returns. */
  VALID: 0,
  /** A client does not hold what it returns. The number is that of the first such return. */
  NOT_HELD: 1,
  /** A use does not fit into what is left of its return. The number is that of the first such use. */
  MISFIT: 2,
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
  /** The lot has disk information or a resource provider, so it cannot replace other amounts of its kind. */
  SPECIAL: 64,
} as const;

/** A lot with one of these flags does not count for quota or headroom. */
export const OUTSIDE_QUOTA = LotFlag.NON_SCALAR | LotFlag.RESERVED | LotFlag.REVOCABLE | LotFlag.SHARED;

/** A lot with one of these flags is offered only to a client that has the matching capability. */
export const LOT_BARS = LotFlag.REVOCABLE | LotFlag.SHARED | LotFlag.REFINED;

/**
 * The bits for the requirements of an agent (`bars`) and for the capabilities that a client lacks (`lacks`). If both
 * have the same bit, the client cannot use the agent.
 */
export const AgentBar = { GPU: 1, REMOTE_REGION: 2, NOT_MULTI_ROLE: 4, NOT_HIERARCHICAL: 8 } as const;

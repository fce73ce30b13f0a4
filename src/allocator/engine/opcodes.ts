/**
 * The instruction set of an engine. A program is a sequence of doubles: an opcode, then its operands; `K` stands for
 * one vector of `kinds` amounts, and `V` for a value: the length of its packed lots, then the lots (packed-lots.ts).
 * Codes are never reused, and identical in `native/core/opcodes.h`.
 *
 * An operation with an output replaces that of earlier ones. The caller finds it in `AllocationEngine.amounts`.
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
  /** client: it must hold nothing. */
  REMOVE_CLIENT: 15,
  /** agent, ordinal, offerable (0 or 1), bars (bits of AgentBar). */
  SET_AGENT: 16,
  /** agent: it must have no refusals. Its holdings end. */
  REMOVE_AGENT: 17,
  /** minimum set, alternatives, then per alternative: entries, then per entry: kind, amount. */
  SET_MINIMUM: 22,
  /** constraint, agent, excluded (0 or 1). */
  SET_EXCLUDED: 23,
  /** agent: a candidate of the next cycle over named agents. */
  NAME_AGENT: 24,
  /** from, to: gives `to` the amounts, grants and shared copies of `from`. */
  COPY_NODE: 26,
  /**
   * client, grants, K, K quota-governed: adds to the client's leaf, the role's leaf and their ancestors, and the second
   * vector to the quota consumption. The ledger does not change.
   */
  HOLD: 27,
  /** node, agent, descriptor, kind, amount, copies (may be negative): a shared lot in a sorter without a ledger. */
  HOLD_SHARED_NODE: 28,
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
  /**
   * descriptor (the next free number), then an earlier descriptor of the same resource; or -1, kind, flags, role (-1:
   * none), unit, the length of the key, and the key. `EngineDescriptor` explains them.
   */
  DEFINE_DESCRIPTOR: 42,
  /** V, agents, then each agent: replaces their totals. Their holdings stay. */
  SET_AGENT_TOTALS: 43,
  /** client, agent, grants, V: the client gets the resources outside of a cycle, even if they are not free. */
  ADD_HOLDING: 44,
  /** agent, V: a framework that is no client yet holds the resources. */
  ADD_UNCLAIMED: 45,
  /** agent: undoes ADD_UNCLAIMED. */
  DROP_UNCLAIMED: 46,
  /** agent, V: replaces the resources that cycles must not offer there. */
  WITHHOLD: 47,
  /** V: a value for the next RELEASE. Staged values, returns and uses are each numbered from 0. */
  STAGE_VALUE: 48,
  /** client, agent, staged value, declined (0 or 1): the client gives the value back at the next RELEASE. */
  STAGE_RETURN: 49,
  /** staged return, staged value: the client keeps this part of the return. */
  STAGE_USE: 50,
  /**
   * only check (0 or 1): releases all staged returns or none, and empties the stage. Output: a `ReleaseVerdict` and its
   * number; then for each released return the refusal of its filter (-1: none).
   */
  RELEASE: 51,
  /** client: releases all its holdings. Output: their number, then their agents. */
  RELEASE_CLIENT: 52,
  /** client, agent, V: the client declines the resources. Output: the refusal. */
  ADD_FILTER: 53,
  /** refusal, client: ends one filter. The last one removes the refusal. */
  END_FILTER: 54,
  /** agent. Output: overcommitted (0 or 1), then V: what is free, withheld or not. */
  READ_FREE: 55,
  /** client, agent. Output: V. */
  READ_HOLDING: 56,
  /** agent. Output: holdings, then per holding, oldest first: client (-1: unclaimed), V. */
  READ_HOLDINGS: 57,
  /** client. Output: the number of agents on which it holds something. */
  COUNT_HOLDINGS: 58,
  /** agent, V. Output: the agent's refusals that contain the resources, then -1. */
  FIND_REFUSALS: 59,
  /** refusal. Output: agent, V. */
  READ_REFUSAL: 60,
  /** Output: the number of values in the ledger, and the cells that it has for them. Tests find leaks with it. */
  READ_MEMORY: 61,
  /** The kinds of cpus and of memory, families, then per family: tier, ratio > 0. With fewer than two, none counts. */
  SET_FAMILIES: 62,
  /** agent, family. An agent is in the first family until it gets another. */
  SET_AGENT_FAMILY: 63,
  /** The number of a value in the grants of the last cycle: as STAGE_VALUE, without a copy of its lots. */
  STAGE_GRANTED: 64,
  /** client, 0 or 1: whether the client has declined an offer, so that families do not count for it. A new one has not. */
  SET_DECLINED: 65,
} as const;

/** The results of `Op.RELEASE`. */
export const ReleaseVerdict = {
  /** With the number of returns. */
  VALID: 0,
  /** With the first return that its client does not hold. */
  NOT_HELD: 1,
  /** With the first use that does not fit into what is left of its return. */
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
  /** With disk information or a resource provider: not interchangeable with other amounts of its kind. */
  SPECIAL: 64,
} as const;

/** Lot flags that keep a lot out of the quantities which quota and headroom count. */
export const OUTSIDE_QUOTA = LotFlag.NON_SCALAR | LotFlag.RESERVED | LotFlag.REVOCABLE | LotFlag.SHARED;

/** Lot flags that need a capability of the client; without it the lot is not offered. */
export const LOT_BARS = LotFlag.REVOCABLE | LotFlag.SHARED | LotFlag.REFINED;

/** Requirements of an agent (`bars`) and missing capabilities of a client (`lacks`): a common bit excludes the pair. */
export const AgentBar = { GPU: 1, REMOTE_REGION: 2, NOT_MULTI_ROLE: 4, NOT_HIERARCHICAL: 8 } as const;

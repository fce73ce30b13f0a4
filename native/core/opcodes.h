/**
 * The instruction set of an engine. src/allocator/engine/opcodes.ts documents the operations and their operands. Codes
 * are never reused, and are the same in both files.
 */
#pragma once

#include <cstdint>

namespace mete {

struct Op {
  enum Code : int {
    SET_TOTALS = 1,
    SET_UNFAIR_KINDS = 2,
    ADD_NODE = 3,
    REMOVE_NODE = 4,
    SET_NODE_STATE = 5,
    SET_NODE_WEIGHT = 6,
    SET_NODE_LABEL = 7,
    ALLOCATE = 8,
    ADJUST_NODE = 9,
    SET_ROLE = 10,
    SET_QUOTA = 12,
    CONSUME = 13,
    SET_CLIENT = 14,
    REMOVE_CLIENT = 15,
    SET_AGENT = 16,
    REMOVE_AGENT = 17,
    SET_MINIMUM = 22,
    SET_EXCLUDED = 23,
    NAME_AGENT = 24,
    COPY_NODE = 26,
    HOLD = 27,
    HOLD_SHARED_NODE = 28,
    SET_ROOM = 30,
    SET_MOST_GRANTS = 31,
    SET_NODE_USAGE = 32,
    SET_DEMAND = 33,
    NAME_AGENTS = 36,
    EXCLUDE_ALL = 37,
    SET_MAX_HASHED = 38,
    SET_OVERDRAFT = 39,
    ALLOW_OVERDRAFT = 40,
    MARK_GANG = 41,
    DEFINE_DESCRIPTOR = 42,
    SET_AGENT_TOTALS = 43,
    ADD_HOLDING = 44,
    ADD_UNCLAIMED = 45,
    DROP_UNCLAIMED = 46,
    WITHHOLD = 47,
    STAGE_VALUE = 48,
    STAGE_RETURN = 49,
    STAGE_USE = 50,
    RELEASE = 51,
    RELEASE_CLIENT = 52,
    ADD_FILTER = 53,
    END_FILTER = 54,
    READ_FREE = 55,
    READ_HOLDING = 56,
    READ_HOLDINGS = 57,
    COUNT_HOLDINGS = 58,
    FIND_REFUSALS = 59,
    READ_REFUSAL = 60,
    READ_MEMORY = 61,
    SET_FAMILIES = 62,
    SET_AGENT_FAMILY = 63,
    STAGE_GRANTED = 64,
    SET_DECLINED = 65,
    READ_CLIENT = 66,
    REFUSES_FREE = 67,
    /** One more than the last code. */
    END = 68,
  };
};

/** In the place of a value's length, this number repeats the last value that the same program has spelled out. */
inline constexpr int SAME_VALUE = -1;

/** The results of `Op::RELEASE`. */
struct ReleaseVerdict {
  static constexpr double VALID = 0;
  static constexpr double NOT_HELD = 1;
  static constexpr double MISFIT = 2;
};

/** States of a sorter node. */
struct NodeState {
  enum State : uint8_t { FREE = 0, INTERNAL = 1, ACTIVE = 2, INACTIVE = 3 };
};

struct LotFlag {
  enum Flag : uint8_t {
    NON_SCALAR = 1,
    RESERVED = 2,
    REVOCABLE = 4,
    SHARED = 8,
    REFINED = 16,
    INDIVISIBLE = 32,
    SPECIAL = 64,
  };
};

/** A lot with one of these flags does not count for quota or headroom. */
inline constexpr int OUTSIDE_QUOTA = LotFlag::NON_SCALAR | LotFlag::RESERVED | LotFlag::REVOCABLE | LotFlag::SHARED;

/** A lot with one of these flags is offered only to a client that has the matching capability. */
inline constexpr int LOT_BARS = LotFlag::REVOCABLE | LotFlag::SHARED | LotFlag::REFINED;

}  // namespace mete

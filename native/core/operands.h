/**
 * Reads and validates the operands of operations (see opcodes.h). Twin of src/allocator/engine/operands.ts.
 *
 * Every operand is validated, so an invalid program cannot corrupt memory. It causes an EngineError that names the
 * operation and its position. Numbers must be finite and at most 2^63 in magnitude, so that no sum of them becomes
 * infinite or NaN. Only limits may be infinite.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <stdexcept>
#include <string>
#include <vector>

#include "core/cycle.h"
#include "core/staged_returns.h"

namespace mete {

/** The error for an invalid call. The addon turns it into a RangeError with the same message as in TypeScript. */
class EngineError : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

class Operands {
 public:
  Operands(EngineTables& tables, Cycle& cycle, int kinds)
      : tables(tables), cycle(cycle), kinds(kinds), returns(tables) {}

  Operands(const Operands&) = delete;
  Operands& operator=(const Operands&) = delete;

  EngineTables& tables;
  Cycle& cycle;
  const int kinds;
  /** What the program has staged for its next RELEASE. */
  StagedReturns returns;
  /** Scratch space for the operands of SET_DEMAND. */
  std::vector<TaskRequest> requests;

  /** Begins the program `ops[0, length)`. REQUIRES: no other thread writes to `ops` until the end. */
  void start(const double* ops, size_t length) {
    ops_ = ops;
    at_ = 0;
    end_ = length;
    valueEnd_ = 0;
  }

  bool atEnd() const { return at_ >= end_; }

  /** Reads the code of the next operation. REQUIRES: the program has not ended. */
  double opcode() {
    opAt_ = at_;
    return ops_[at_++];
  }

  /** Begins the next operation only if it has this code, and returns whether it does. */
  bool takeOpcode(int code) {
    if (atEnd() || ops_[at_] != code) return false;
    opcode();
    return true;
  }

  [[noreturn]] void fail(const std::string& reason) const;

  /**
   * Peeks at the number that comes `steps` after the next one, so that its data can be prefetched. Returns -1 if the
   * number cannot be an id.
   */
  int idAhead(size_t steps) const {
    if (at_ + steps >= end_) return -1;
    const double value = ops_[at_ + steps];
    return value >= 0 && value < MAX_ID ? static_cast<int>(value) : -1;
  }

  double number();
  double weight();
  double positive();
  /** Reads an integer in [low, high). REQUIRES: both bounds fit into 64-bit integers. */
  int64_t integer(double low, double high) {
    const double value = next();
    if (!(value >= low && value < high)) failOperand(value);
    // A cast is faster than std::floor, which is a function call without SSE4.1.
    const auto whole = static_cast<int64_t>(value);
    if (static_cast<double>(whole) != value) failOperand(value);
    return whole;
  }
  /** Like `integer`, for ranges that fit into an int. */
  int smallInteger(int low, int high) { return static_cast<int>(integer(low, high)); }
  int id() { return smallInteger(0, MAX_ID); }
  /** Reads an id, or -1. */
  int idOrNone() { return smallInteger(-1, MAX_ID); }
  /** Reads the number of items that follow. */
  int count() { return smallInteger(0, MAX_ID); }
  /** Reads a number of copies. A negative number removes copies. */
  int copies() { return smallInteger(-MAX_ID, MAX_ID); }
  uint32_t word() { return static_cast<uint32_t>(integer(0, 4294967296.0)); }
  /** Reads an id that may be new. Ids must be dense, so an id far beyond the table's capacity is an error. */
  int freshId(int capacity);

  void existing(bool exists, const char* what) const {
    if (!exists) failUnknown(what);
  }
  int node();
  int agent();
  int role();
  int client();
  int refusal();

  /** Reads a vector of `kinds` numbers and returns a pointer to it. */
  const double* vector();
  /** Like `vector`, but also accepts Infinity, which stands for no limit. */
  const double* limits();
  /** Reads a value into the store. */
  ValueRef value();

 private:
  static constexpr int MAX_ID = 1 << 24;

  double next() {
    if (at_ >= end_) failCutOff();
    return ops_[at_++];
  }
  const double* checkedVector(double high);
  void checkValue(size_t length);
  void checkLot(size_t end);
  void checkRanges(size_t length);
  [[noreturn]] void failCutOff() const;
  [[noreturn]] void failUnknown(const char* what) const;
  [[noreturn]] void failOperand(double value) const;

  const double* ops_ = nullptr;
  size_t at_ = 0;
  size_t opAt_ = 0;
  size_t end_ = 0;
  /** The position of the lots of the program's last value. The end is 0 before its first value. */
  size_t valueBegin_ = 0;
  size_t valueEnd_ = 0;
};

/** Reads the operands of one operation and executes it. */
using Handler = void (*)(Operands& program);

struct Operation {
  int opcode;
  Handler handler;
};

// The handlers of the operations, by topic.
std::span<const Operation> sorterOperations();
std::span<const Operation> clientOperations();
std::span<const Operation> agentOperations();
std::span<const Operation> ledgerOperations();

}  // namespace mete

/**
 * The allocation engine: the twin of src/allocator/engine/typescript-engine.ts. Both have the same functions, and their
 * results are equal bit for bit. src/allocator/engine/engine.ts documents the calls. The engine has no I/O and does not
 * depend on Node.
 *
 * Numbers arrive as doubles, as in JavaScript, and are validated here. An invalid call throws an EngineError with the
 * same message as the twin and changes nothing, except that `apply` has executed the operations before the invalid one.
 * The only other exceptions are std::bad_alloc and the like; after one the engine must be destroyed. Not thread-safe;
 * engines share no state.
 */
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "core/cycle.h"
#include "core/grants.h"
#include "core/interpreter.h"
#include "core/shuffle.h"
#include "core/visit.h"

namespace mete {

/** Maximum number of resource kinds. */
inline constexpr int MAX_KINDS = 1024;

/** Validates `kinds` and `seed`, a signed or unsigned 32-bit integer. */
EngineOptions checkOptions(double kinds, double seed, bool randomRoles, bool randomFrameworks, bool hierarchicalRoles,
                           bool incremental);

class Engine {
 public:
  explicit Engine(const EngineOptions& options);

  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  /**
   * Executes the operations in `ops[0, length)`. `capacity` is the size of the buffer.
   * REQUIRES: no other thread writes to the buffer.
   */
  void apply(const double* ops, size_t capacity, double length) {
    tables_.output.clear();
    isOutputOfCycle_ = false;
    interpreter_.apply(ops, capacity, length);
  }

  /** The length of the output of the last cycle or program. */
  size_t outputLength() const { return isOutputOfCycle_ ? grants().outputLength() : tables_.output.numbers.size(); }

  /** REQUIRES: `out` has room for `outputLength` numbers. */
  void writeOutput(double* out) const;

  /** A copy of the output. */
  std::vector<double> output() const {
    std::vector<double> numbers(outputLength());
    writeOutput(numbers.data());
    return numbers;
  }

  /** Runs one cycle. The returned grants are valid until the next cycle. */
  const GrantList& cycle(double run, bool allAgents);
  const GrantList& grants() const { return tables_.grants; }

  /** The active leaves below `root` in sorted order; valid until the next call. */
  std::span<const int32_t> sort(double root);

  /** Like `sort`, but in the order of a weighted shuffle. */
  std::span<const int32_t> shuffle(double root, double salt);

  /** A node's share, grants, then `kinds` allocated amounts; valid until the next call. */
  std::span<const double> readNode(double node);

  /** The quota consumption of a role's top-level role, then the cluster's headroom; valid until the next call. */
  std::span<const double> readQuota(double role);

  EngineCounters counters() const;

 private:
  int mustBeNode(double node) const;

  const EngineOptions options_;
  EngineCounters work_;
  EngineTables tables_;
  Cycle cycle_;
  Interpreter interpreter_;
  Shuffles shuffles_;
  std::vector<int32_t> leaves_;
  std::vector<double> state_;
  bool isOutputOfCycle_ = false;
};

/** Throws an EngineError if `needed` numbers do not fit into a buffer of `length`. */
void mustFit(size_t needed, size_t length);

}  // namespace mete

/**
 * Finds the first client, in the order of the sorters, that can take a step of a dry run. Twin of
 * src/allocator/engine/first-client.ts.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <unordered_map>
#include <utility>

#include "core/shuffle.h"

namespace mete {

struct EngineOptions;
struct EngineTables;

inline constexpr int NO_CLIENT = -1;

class FirstClient {
 public:
  /** Once `canStep` is false for a client, it must stay false until the next `begin`. */
  FirstClient(EngineTables& tables, const EngineOptions& options, std::function<bool(int)> canStep)
      : tables_(tables), options_(options), canStep_(std::move(canStep)) {}

  void begin() {
    if (!skipped_.empty()) skipped_.clear();
  }

  /** Returns the first client that can take a step, or `NO_CLIENT`. Random sorters derive their order from the salt. */
  int find(uint32_t salt);

 private:
  /**
   * The first `count` children of a sorter node, below which no client can take a step. `last` is the last of these
   * children.
   */
  struct Skipped {
    size_t count;
    int last;
  };

  enum class Tree { OF_ROLES, OF_FRAMEWORKS };

  int firstBelow(int parent, Tree tree);
  int drawBelow(int root, Tree tree, uint32_t treeSalt);
  int firstAt(int node, Tree tree);

  EngineTables& tables_;
  const EngineOptions& options_;
  std::function<bool(int)> canStep_;
  std::unordered_map<int, Skipped> skipped_;
  Shuffles shuffles_;
  uint32_t salt_ = 0;
};

}  // namespace mete

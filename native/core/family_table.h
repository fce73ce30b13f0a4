/**
 * The families of an engine's agents, and which of them is nearest to a task. Twin of
 * src/allocator/engine/family-table.ts. The caller sorts the agents into families. Agents that are used later than
 * others form families of a higher tier.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace mete {

struct TaskRequest;

struct EngineFamily {
  int32_t tier;
  /** Memory per cpu. */
  double ratio;
};

inline constexpr int NO_FAMILY = -1;

class FamilyTable {
 public:
  explicit FamilyTable(int kinds) : kinds_(static_cast<size_t>(kinds)) {}

  std::vector<EngineFamily> list;
  int cpusKind = 0;
  int memKind = 0;

  int count() const { return static_cast<int>(list.size()); }

  void set(std::vector<EngineFamily> families, int cpus, int mem);
  void assign(int agent, int family);

  /** An agent without a valid family is in the first one. REQUIRES: there is a family. */
  int of(int agent) const {
    const int family = static_cast<size_t>(agent) < familyOfAgent_.size() ? familyOfAgent_[agent] : 0;
    return family < count() ? family : 0;
  }

  /** Call it when an agent gains resources. `free` has a column for each kind. */
  void noteFree(int agent, const std::vector<std::vector<double>>& free);

  /** Forgets the bounds. Call `noteFree` next, for all agents that have something. */
  void forgetFree();

  /** As `ratioOf` in src/allocator/agents/families.ts. */
  double ratioOf(const TaskRequest& request) const;

  /**
   * The family that the request tries after `previous` (`NO_FAMILY`: first); `NO_FAMILY` after the last. Families in
   * which it cannot fit are left out.
   */
  int next(const TaskRequest& request, int previous) const;

 private:
  /** False only if a task of the request fits on no agent of the family. */
  bool mayFit(int family, const TaskRequest& request) const;
  bool isBefore(int one, int other, double ratio) const;
  size_t index(int family) const { return static_cast<size_t>(family) * kinds_; }

  const size_t kinds_;
  std::vector<int32_t> familyOfAgent_;
  /** For each family and kind, an upper bound of what one agent has free. */
  std::vector<double> mostFree_;
};

}  // namespace mete

/** The bounds of what the families have free, and the order in which a task tries them. */
#include "core/family_table.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/demand.h"
#include "core/inlining.h"

namespace mete {

namespace {

constexpr double UNKNOWN = std::numeric_limits<double>::infinity();

/** Bounds that give a ratio to tasks without cpus or without memory. */
constexpr double LOWEST_RATIO = 0x1p-60;
constexpr double HIGHEST_RATIO = 0x1p60;

double distance(double a, double b) {
  return a > b ? a / b : b / a;
}

}  // namespace

void FamilyTable::set(std::vector<EngineFamily> families, int cpus, int mem) {
  list = std::move(families);
  cpusKind = cpus;
  memKind = mem;
  mostFree_.assign(list.size() * kinds_, UNKNOWN);
}

void FamilyTable::assign(int agent, int family) {
  if (static_cast<size_t>(agent) >= familyOfAgent_.size()) familyOfAgent_.resize(agent + 1, 0);
  familyOfAgent_[agent] = family;
  std::fill_n(mostFree_.data() + index(family), kinds_, UNKNOWN);
}

METE_NOINLINE void FamilyTable::noteFree(int agent, const std::vector<std::vector<double>>& free) {
  double* most = mostFree_.data() + index(of(agent));
  for (size_t k = 0; k < kinds_; k++) most[k] = std::max(most[k], free[k][agent]);
}

void FamilyTable::forgetFree() {
  std::ranges::fill(mostFree_, 0.0);
}

bool FamilyTable::mayFit(int family, const TaskRequest& request) const {
  const double* most = mostFree_.data() + index(family);
  return std::ranges::none_of(request.entries,
                              [most](const TaskEntry& entry) { return most[entry.kind] < entry.amount; });
}

double FamilyTable::ratioOf(const TaskRequest& request) const {
  const double cpus = needOf(request, cpusKind);
  const double mem = needOf(request, memKind);
  if (mem == 0) return LOWEST_RATIO;
  return cpus == 0 ? HIGHEST_RATIO : mem / cpus;
}

int FamilyTable::next(const TaskRequest& request, int previous) const {
  const double ratio = ratioOf(request);
  int nearest = NO_FAMILY;
  for (int family = 0; family < count(); family++) {
    if (!mayFit(family, request)) continue;
    if (previous != NO_FAMILY && !isBefore(previous, family, ratio)) continue;
    if (nearest == NO_FAMILY || isBefore(family, nearest, ratio)) nearest = family;
  }
  return nearest;
}

/** Families are tried by tier, then by distance, then by number. */
bool FamilyTable::isBefore(int one, int other, double ratio) const {
  if (list[one].tier != list[other].tier) return list[one].tier < list[other].tier;

  const double own = distance(list[one].ratio, ratio);
  const double others = distance(list[other].ratio, ratio);
  return own == others ? one < other : own < others;
}

}  // namespace mete

/** Finds the mix of two requests that exhausts both the slots and the tight kind. */
#include "core/pairing.h"

#include <algorithm>
#include <cmath>

namespace mete {

namespace {

/** The tasks of a partner that fit beside so many of the other; negative if those do not fit themselves. */
double tasksBeside(const Partner& partner, const Partner& other, double tasks) {
  const double ownLeft = partner.supply - tasks * other.otherNeed;
  const double otherLeft = other.supply - tasks * other.ownNeed;
  if (otherLeft < 0) return -1;

  const double fitting = ownLeft / partner.ownNeed;
  return std::floor(partner.otherNeed > 0 ? std::min(fitting, otherLeft / partner.otherNeed) : fitting);
}

}  // namespace

bool Pairing::begin(int agent) {
  first.client = -1;
  second.client = -1;
  return slots_.read(agent).mix == Mix::PAIR;
}

void Pairing::consider(int client, const TaskRequest& request) {
  const Space& space = slots_.space;
  const double slots = slots_.perTask(request);
  const double need = needOf(request, space.tightKind);
  const bool ownsTightKind = need * space.atMost > slots * space.tightAmount;
  if (first.client >= 0 && first.ownsTightKind == ownsTightKind) return;

  Partner& partner = first.client < 0 ? first : second;
  partner.client = client;
  partner.ownsTightKind = ownsTightKind;
  partner.supply = ownsTightKind ? space.tightAmount : space.atMost;
  partner.ownNeed = ownsTightKind ? need : slots;
  partner.otherNeed = ownsTightKind ? slots : need;
  partner.allowed = request.allowance - request.portion;
}

void Pairing::solve() {
  const double determinant = first.ownNeed * second.ownNeed - first.otherNeed * second.otherNeed;
  const double firstTasks = (first.supply * second.ownNeed - second.supply * second.otherNeed) / determinant;
  const double secondTasks = (second.supply * first.ownNeed - first.supply * first.otherNeed) / determinant;

  // If an allowance ends early, the partners keep their ratio, and leave the rest of the agent to the next pair.
  const double excess = std::max(firstTasks / first.allowed, secondTasks / second.allowed);
  if (excess > 1) {
    first.tasks = std::ceil(firstTasks / excess);
    second.tasks = std::ceil(secondTasks / excess);
    return;
  }

  // The first partner is behind, so its resource is the scarcer one. Take the rounding that leaves less of it unused.
  second.tasks = std::floor(secondTasks);
  first.tasks = tasksBeside(first, second, second.tasks);

  const double more = std::ceil(firstTasks);
  const double fewer = tasksBeside(second, first, more);
  if (fewer >= 0 && (more - first.tasks) * first.ownNeed > (second.tasks - fewer) * second.otherNeed) {
    first.tasks = more;
    second.tasks = fewer;
  }
}

}  // namespace mete

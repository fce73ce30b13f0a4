/** The contents of refusals. */
#include "core/refusals.h"

#include <algorithm>
#include <utility>

#include "core/simd.h"

namespace mete {

void RefusalTable::add(int refusal, int agent, const double* vector, std::vector<RefusedLot>& lots) {
  const int old = capacity();
  if (refusal >= old) {
    const int size = std::max({16, old * 2, refusal + 1});
    plain_.resize(index(size), 0.0);
    clients_.reserve(size);
    lots_.resize(size);
    agent_.resize(size, -1);
    previous_.resize(size, -1);
  }
  if (static_cast<size_t>(agent) >= latest_.size()) latest_.resize(std::max(64, agent * 2), -1);
  previous_[refusal] = latest_[agent];
  latest_[agent] = refusal;
  agent_[refusal] = agent;
  std::copy_n(vector, kinds, plain_.begin() + static_cast<ptrdiff_t>(index(refusal)));
  std::swap(lots_[refusal], lots);
}

void RefusalTable::remove(int refusal) {
  int32_t* place = &latest_[agent_[refusal]];
  while (*place != refusal) place = &previous_[*place];
  *place = previous_[refusal];
  agent_[refusal] = -1;
  lots_[refusal] = {};
  clients_.clear(refusal);
}

void RefusalTable::setRefused(int refusal, int client, bool refused) {
  if (refused) {
    clients_.add(refusal, client);
  } else {
    clients_.remove(refusal, client);
  }
}

bool RefusalTable::contains(int refusal, const double* plain, const std::vector<EngineLot>& lots,
                            const double* amounts) const {
  if (exceeds(plain, plain_.data() + index(refusal), kinds)) return false;
  for (size_t l = 0; l < lots.size(); l++) {
    if (amounts[l] > 0 && !containsLot(refusal, lots, amounts, l)) return false;
  }
  return true;
}

bool RefusalTable::containsLot(int refusal, const std::vector<EngineLot>& lots, const double* amounts, size_t l) const {
  const EngineLot& lot = lots[l];
  const bool indivisible = (lot.flags & LotFlag::INDIVISIBLE) != 0;
  int before = 0;
  for (size_t i = l; indivisible && i > 0 && lots[i - 1].descriptor == lot.descriptor; i--) {
    if (amounts[i - 1] == amounts[l]) before++;
  }
  for (const RefusedLot& refused : lots_[refusal]) {
    if (refused.descriptor != lot.descriptor) continue;
    if ((lot.flags & LotFlag::NON_SCALAR) != 0) return values_.contains(refused.value, lot.value);
    if (!indivisible) return refused.amount >= amounts[l];
    if (refused.amount == amounts[l] && before-- == 0) return true;
  }
  return false;
}

}  // namespace mete

/** Adds and ends filters. A refusal is created with its first filter, and removed with its last. */
#include "core/refusals.h"

namespace mete {

namespace {

/** The data of a free refusal number is prefetched this many numbers ahead, because free numbers are scattered. */
constexpr size_t NUMBERS_AHEAD = 2;

}  // namespace

int RefusalTable::addFilter(int client, int agent, Value value) {
  int32_t* entry = entryFor(agent, value);
  entry[CLIENT_BITS] |= bitOf(client);
  clients_.add(*entry, client);
  return *entry;
}

bool RefusalTable::endFilter(int refusal, int client) {
  if (!clients_.has(refusal, client)) return false;

  clients_.remove(refusal, client);
  if (clients_.isEmpty(refusal)) remove(refusal);
  return true;
}

/** Returns the entry of the agent's refusal with this value, and creates the refusal if there is none. */
int32_t* RefusalTable::entryFor(int agent, Value value) {
  const int32_t hash = values_.hash(value);
  for (int place = count(agent) - 1; place >= 0; place--) {
    int32_t* entry = lists_.entry(agent, place);
    if (entry[HASH] == hash && values_.isSame(entry[VALUE], value)) return entry;
  }

  int32_t* entry = lists_.append(agent);
  entry[0] = takeNumber(agent);
  entry[VALUE] = values_.keep(value).detach();
  entry[HASH] = hash;
  entry[CLIENT_BITS] = 0;
  return entry;
}

int RefusalTable::takeNumber(int agent) {
  if (freeNumbers_.empty()) {
    freeNumbers_.push_back(static_cast<int32_t>(agents_.size()));
    agents_.push_back(NONE);
    clients_.reserve(agents_.size());
  }

  const int refusal = freeNumbers_.back();
  freeNumbers_.pop_back();
  if (freeNumbers_.size() >= NUMBERS_AHEAD) prefetchNumber(freeNumbers_[freeNumbers_.size() - NUMBERS_AHEAD]);

  agents_[refusal] = agent;
  return refusal;
}

void RefusalTable::remove(int refusal) {
  const int agent = agentOf(refusal);
  const int place = placeOf(refusal);
  values_.drop(value(agent, place));
  lists_.remove(agent, place);

  clients_.clear(refusal);
  agents_[refusal] = NONE;
  freeNumbers_.push_back(refusal);
}

}  // namespace mete

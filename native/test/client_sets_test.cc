/** The sets of clients of refusals against counters, and the vector instructions against plain loops. */
#include "core/client_sets.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <vector>

#include "core/mix32.h"
#include "core/simd.h"

namespace mete {
namespace {

TEST(ClientSets, AClientIsAMemberWhileItWasAddedMoreOftenThanRemoved) {
  ClientSets sets;
  sets.reserve(4);
  std::map<int, int> counts[4];
  for (uint32_t step = 0; step < 20000; step++) {
    const int set = static_cast<int>(step % 4);
    // Sets of few and of many clients; a rare high number turns a bitset into a list again.
    const int client = static_cast<int>(uniform(1, step) * (uniform(2, step) < 0.01 ? 100000 : 8 << (3 * set)));
    const double draw = uniform(3, step);
    if (draw < 0.002) {
      sets.clear(set);
      counts[set].clear();
    } else if (draw < 0.5) {
      sets.add(set, client);
      counts[set][client]++;
    } else {
      sets.remove(set, client);
      counts[set][client] = std::max(0, counts[set][client] - 1);
    }
    ASSERT_EQ(sets.has(set, client), counts[set][client] > 0) << step;
    if (step % 97 != 0) continue;
    for (const auto& [one, count] : counts[set]) ASSERT_EQ(sets.has(set, one), count > 0) << step;
  }
}

TEST(ClientSets, MemoryGrowsWithTheMembers) {
  for (const int members : {3, 40, 700}) {
    ClientSets sets;
    sets.reserve(100);
    for (int set = 0; set < 100; set++) {
      for (int i = 0; i < members; i++) sets.add(set, (i * 7919 + set) % 1000000);
    }
    EXPECT_LE(sets.words(), 210U * members);
  }
}

std::vector<double> randomAmounts(uint32_t salt, int count) {
  std::vector<double> amounts;
  for (int k = 0; k < count; k++) amounts.push_back(k % 5 == 3 ? 0 : (uniform(salt, k) - 0.3) * 1e17);
  return amounts;
}

TEST(Simd, HasTheResultsOfPlainLoopsForEveryLength) {
  for (int count = 1; count < 40; count++) {
    const std::vector<double> a = randomAmounts(count, count);
    const std::vector<double> b = randomAmounts(count + 100, count);
    std::vector<double> difference = a, negated(count), expected(count);
    addAmounts(difference.data(), b.data(), count, -1);
    for (int k = 0; k < count; k++) expected[k] = a[k] - b[k];
    EXPECT_EQ(std::memcmp(difference.data(), expected.data(), count * sizeof(double)), 0);
    copyAmounts(negated.data(), a.data(), count, -1);
    for (int k = 0; k < count; k++) expected[k] = -a[k];
    EXPECT_EQ(std::memcmp(negated.data(), expected.data(), count * sizeof(double)), 0);
    clearAmounts(negated.data(), count);
    EXPECT_EQ(negated, std::vector<double>(count));
    for (int at = 0; at < count; at++) {
      std::vector<int32_t> found(count), enough;
      found.resize(findAtLeast(a.data(), count, a[at], found.data()));
      for (int k = 0; k < count; k++) {
        if (a[k] >= a[at]) enough.push_back(k);
      }
      EXPECT_EQ(found, enough);
    }
  }
}

}  // namespace
}  // namespace mete

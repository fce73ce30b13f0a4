/** The order of visits, and the sets and ranks of agents that it uses. */
#include "core/visit_order.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "core/mix32.h"

namespace mete {
namespace {

constexpr uint32_t SALT = 12345;

TEST(AgentSet, ListsItsMembersInOrder) {
  AgentSet set;
  std::set<int> expected;
  for (uint32_t step = 0; step < 2000; step++) {
    const int agent = static_cast<int>(mix32(step) % 200 * 23);
    if (step % 3 == 0) {
      set.add(agent);
      expected.insert(agent);
    } else {
      set.remove(agent);
      expected.erase(agent);
    }

    std::vector<int> members;
    set.forEach([&](int member) { members.push_back(member); });
    ASSERT_TRUE(std::ranges::equal(members, expected));
    ASSERT_EQ(set.size(), expected.size());
  }
}

TEST(AgentRanks, FollowTheOrdinalsWithoutGaps) {
  const uint32_t ordinals[] = {50, 70, 90, 10};
  AgentRanks ranks;
  for (int agent = 0; agent < 4; agent++) ranks.add(agent, ordinals[agent]);
  ranks.remove(1);
  ranks.refresh([&](int agent) { return ordinals[agent]; });
  EXPECT_EQ(ranks.agentAt, (std::vector<int32_t>{3, 0, 2}));
  EXPECT_EQ(ranks.rankOf[2], 2U);
}

TEST(Permutation, RankAtUndoesPositionOf) {
  Permutation permutation;
  for (const uint32_t count : {0, 1, 2, 3, 64, 65, 5000}) {
    permutation.choose(count, SALT);
    ASSERT_GE(permutation.length(), count);
    for (uint32_t rank = 0; rank < count; rank++) ASSERT_EQ(permutation.rankAt(permutation.positionOf(rank)), rank);
  }
}

/** One in `step` agents has resources, and one in seven has GPUs. */
void checkOrder(int count, int step, bool isPermuted) {
  const EngineOptions options{.kinds = 1};
  EngineTables tables(options);
  AgentTable& agents = tables.agents;
  const double lots[] = {0, 1};
  tables.values.descriptors.add({1, 0, 0, -1, 0}, {});
  std::vector<int> expected;
  for (int agent = 0; agent < count; agent++) {
    agents.setAgent(agent, 3 * agent, true, agent % 7 == 0 ? GPU_BAR : 0);
    if (agent % step != 0) continue;
    agents.setAvailable(agent, tables.values.make(lots, lots + 2));
    expected.push_back(agent);
  }

  std::ranges::sort(expected, {}, [&](int agent) {
    const AgentRanks& ranks = agents.ranks[agents.groupOf(agent)];
    Permutation permutation;
    permutation.choose(ranks.size(), SALT);
    const uint32_t hash = mix32(agents.agents[agent].ordinal ^ SALT);
    return std::pair(agents.groupOf(agent), isPermuted ? permutation.positionOf(ranks.rankOf[agent]) : hash);
  });

  Candidates candidates(tables);
  VisitOrder order(agents, candidates);
  order.start(SALT, isPermuted);
  std::vector<int> actual;
  for (int agent = order.next(); agent >= 0; agent = order.next()) actual.push_back(agent);
  EXPECT_EQ(actual, expected) << count << " agents, one in " << step;
}

TEST(VisitOrder, AscendsByKeyWhetherItWalksOrLists) {
  for (const int count : {0, 1, 64, 65, 3000, 12000}) {
    for (const int step : {1, 3, 25, 100}) {
      checkOrder(count, step, false);
      checkOrder(count, step, true);
    }
  }
}

}  // namespace
}  // namespace mete

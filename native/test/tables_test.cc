/** Unit tests of the engine's tables. */
#include <limits>
#include <vector>

#include <gtest/gtest.h>

#include "core/grants.h"
#include "core/quota_headroom.h"
#include "core/refusals.h"
#include "core/role_table.h"
#include "core/shared_holds.h"
#include "test/sample_values.h"

namespace mete {
namespace {

constexpr double NO_LIMIT = std::numeric_limits<double>::infinity();

TEST(RoleTable, ANodeBelongsToOneRoleAndOneClient) {
  RoleTable roles(1);
  roles.minimums.emplace_back();
  roles.setRole(0, 5, -1, -1, 0);
  roles.setRole(1, 5, -1, -1, 0);
  EXPECT_EQ(roles.roleAt(5), 1);
  EXPECT_EQ(roles.roles[0].roleNode, -1);
  roles.setClient(0, 7, 0, 0, 0, 0, -1);
  roles.setClient(1, 7, 0, 0, 0, 0, -1);
  EXPECT_EQ(roles.clientAt(7), 1);
  EXPECT_TRUE(roles.clientExists(0));
  roles.dropNode(7);
  roles.dropNode(5);
  EXPECT_EQ(roles.clientAt(7), -1);
  EXPECT_EQ(roles.roleAt(5), -1);
  EXPECT_EQ(roles.roleAt(1000000), -1);
  EXPECT_TRUE(roles.clientExists(1));
  roles.removeClient(1);
  EXPECT_FALSE(roles.clientExists(1));
}

TEST(RoleTable, ReservationsServeTheRoleAndItsDescendants) {
  RoleTable roles(1);
  roles.setRole(0, -1, -1, -1, 0);
  roles.setRole(1, -1, -1, 0, 0);
  roles.setRole(2, -1, -1, 1, 0);
  EXPECT_EQ(roles.roles[2].topRole, 0);
  EXPECT_TRUE(roles.mayUse(2, 0));
  EXPECT_TRUE(roles.mayUse(2, 2));
  EXPECT_FALSE(roles.mayUse(0, 1));
}

TEST(RoleTable, CountsGuaranteesAndLimits) {
  RoleTable roles(2);
  roles.setRole(0, -1, -1, -1, 0);
  std::vector<double> required(2);
  const double none[] = {0, 0, NO_LIMIT, NO_LIMIT};
  const double some[] = {5, 0, NO_LIMIT, 0};
  roles.setQuota(0, some);
  EXPECT_EQ(roles.limitedCount, 1);
  EXPECT_TRUE(roles.requiredHeadroom(required));
  EXPECT_EQ(required, (std::vector<double>{5, 0}));
  EXPECT_TRUE(roles.isUnmet(0));
  roles.consumed[0] = 5;
  EXPECT_FALSE(roles.requiredHeadroom(required));
  EXPECT_FALSE(roles.isUnmet(0));
  roles.setQuota(0, none);
  EXPECT_EQ(roles.limitedCount, 0);
  EXPECT_TRUE(roles.guaranteed.empty());
}

TEST(RoleTable, OneAlternativeOfAMinimumIsEnough) {
  RoleTable roles(2);
  const double sums[] = {1, 5};
  roles.minimums = {{}, {{{0, 2}}, {{1, 5}, {0, 1}}}, {{{0, 2}}}, {{}}};
  EXPECT_TRUE(roles.reachesMinimum(0, sums));
  EXPECT_TRUE(roles.reachesMinimum(1, sums));
  EXPECT_FALSE(roles.reachesMinimum(2, sums));
  EXPECT_TRUE(roles.reachesMinimum(3, sums));
}

using AgentTableTest = SampleValues;

TEST_F(AgentTableTest, HeadroomCountsResourcesUnderQuota) {
  agents.setAgent(3, 1, true, 0);
  agents.setAvailable(3, makeRef({CPUS, 10, MEM, 20, SPECIAL_CPUS, 5, RESERVED_MEM, 7, DISK, 2}));
  EXPECT_EQ(agents.headroom, (Numbers{15, 40}));
  EXPECT_TRUE(agents.agents[3].indivisible);
  EXPECT_FALSE(agents.isUniform(3));
  EXPECT_EQ(agents.lots(3).size(), 4U) << "each indivisible copy is a lot";

  agents.setAvailable(3, {});
  agents.removeAgent(3);
  EXPECT_EQ(agents.headroom, (Numbers{0, 0}));
  EXPECT_FALSE(agents.exists(3));
  EXPECT_FALSE(agents.hasAnything(3));
  EXPECT_EQ(values.count(), 0U);
}

TEST_F(AgentTableTest, AgentsShareAValueUntilOneChanges) {
  const Value shared = make({CPUS, 10, MEM, 20, SPECIAL_CPUS, 5});
  for (int agent = 0; agent < 3; agent++) {
    agents.setAgent(agent, agent, true, 0);
    agents.setAvailable(agent, values.keep(shared));
  }
  EXPECT_EQ(agents.headroom, (Numbers{45, 60}));
  EXPECT_EQ(agents.lots(1)[0].amount, 5);

  agents.shrink(1, values.minus(shared, make({CPUS, 1, SPECIAL_CPUS, 2})));
  agents.setAvailable(2, makeRef({SPECIAL_CPUS, 9}));
  EXPECT_EQ(agents.lots(1)[0].amount, 3);
  EXPECT_EQ(agents.lots(0)[0].amount, 5);
  EXPECT_EQ(agents.lots(2)[0].amount, 9);
  EXPECT_EQ(agents.free(0, 1), 12);
}

TEST_F(AgentTableTest, WhatWasTakenAsAWholeCanComeBack) {
  ValueRef whole = makeRef({CPUS, 10, MEM, 20, SPECIAL_CPUS, 5, RESERVED_MEM, 7, PORTS, -2, 1, 3});
  agents.setAgent(0, 1, true, 0);
  agents.setAvailable(0, values.keep(whole.get()));
  agents.takeAll(0);
  EXPECT_FALSE(agents.hasAnything(0));
  EXPECT_EQ(agents.headroom, (Numbers{0, 0}));

  agents.setAvailable(0, std::move(whole));
  EXPECT_EQ(agents.headroom, (Numbers{15, 20}));
  Numbers all(2), governed(2);
  agents.sum(0, agents.available(0), 1, all, governed);
  EXPECT_EQ(all, (Numbers{15, 27}));
  EXPECT_EQ(governed, (Numbers{15, 20}));

  agents.takeAll(0);
  agents.setAvailable(0, makeRef({CPUS, 1}));
  EXPECT_EQ(agents.headroom, (Numbers{1, 0})) << "new resources replace those that were taken";
  EXPECT_EQ(values.count(), 1U);
}

TEST_F(AgentTableTest, OnlyAgentsWithSomethingToOfferAreOpen) {
  for (int agent = 0; agent < 4; agent++) agents.setAgent(agent, agent, agent != 2, 0);
  for (int agent = 0; agent < 3; agent++) agents.setAvailable(agent, makeRef({CPUS, 1}));
  EXPECT_EQ(agents.open.size(), 2U);

  agents.closeAll();
  agents.heldInStage1.add(1);
  agents.openForSurplus();
  EXPECT_EQ(agents.open.size(), 2U);
  EXPECT_FALSE(agents.openInStage1.has(0));
  EXPECT_TRUE(agents.openInStage1.has(1));

  agents.takeAll(1);
  agents.openAll();
  EXPECT_EQ(agents.open.size(), 1U);
  EXPECT_FALSE(agents.hasSkipped());
}

class RefusalTest : public SampleValues {
 protected:
  RefusalTest() { refusals.reserve(1000); }

  bool hasFilter(int refusal, int client) const {
    return refusals.isRefusedBy(refusals.agentOf(refusal), refusals.placeOf(refusal), client);
  }

  RefusalTable& refusals = tables.refusals;
};

TEST_F(RefusalTest, ARefusalHasTheClientsThatDeclinedItsValue) {
  for (int refusal = 0; refusal < 20; refusal++) {
    EXPECT_EQ(refusals.addFilter(1, refusal % 2, make({CPUS, 1.0 + refusal})), refusal);
  }
  for (const int client : {0, 31, 32, 127, 128, 5000}) {
    EXPECT_EQ(refusals.addFilter(client, 1, make({CPUS, 8})), 7);
    EXPECT_TRUE(hasFilter(7, client));
    EXPECT_FALSE(hasFilter(6, client));
    EXPECT_FALSE(hasFilter(8, client));
  }
  EXPECT_TRUE(hasFilter(7, 31)) << "sets keep their members when they grow";
  EXPECT_TRUE(refusals.endFilter(7, 31));
  EXPECT_FALSE(refusals.endFilter(7, 31));
  EXPECT_FALSE(hasFilter(7, 31));
  EXPECT_FALSE(hasFilter(7, 1 << 23));

  for (const int client : {0, 1, 32, 127, 128, 5000}) refusals.endFilter(7, client);
  EXPECT_FALSE(refusals.exists(7));
  EXPECT_EQ(refusals.count(1), 9);
  EXPECT_EQ(refusals.count(900), 0);
  EXPECT_EQ(refusals.addFilter(1, 900, make({CPUS, 8})), 7) << "numbers are reused";
}

TEST_F(RefusalTest, TheLastFilterFreesTheValue) {
  const Value value = make({CPUS, 1});
  for (int i = 0; i < 2; i++) refusals.addFilter(4, 0, value);
  values.drop(value);
  refusals.endFilter(0, 4);
  EXPECT_TRUE(hasFilter(0, 4));
  EXPECT_EQ(values.count(), 1U);
  refusals.endFilter(0, 4);
  EXPECT_EQ(values.count(), 0U);
}

TEST(SharedHolds, CopiesCountOncePerNode) {
  SorterForest forest(1, true, false);
  forest.addNode(0, -1, 0, NodeState::INTERNAL, 1);
  forest.addNode(1, 0, 1, NodeState::ACTIVE, 1);
  forest.addNode(2, 0, 2, NodeState::ACTIVE, 1);
  SharedHolds holds(forest);
  const auto amounts = [&forest] {
    return std::vector<double>{forest.allocation(0)[0], forest.allocation(1)[0], forest.allocation(2)[0]};
  };
  holds.change(1, 0, 9, 0, 50, 2);
  holds.change(2, 0, 9, 0, 50, 1);
  EXPECT_EQ(amounts(), (std::vector<double>{50, 50, 50}));
  holds.change(1, 0, 9, 0, 50, -1);
  EXPECT_EQ(amounts(), (std::vector<double>{50, 50, 50}));
  holds.change(1, 0, 9, 0, 50, -1);
  EXPECT_EQ(amounts(), (std::vector<double>{50, 0, 50}));
  holds.copyNode(2, 1);
  holds.change(1, 0, 9, 0, 50, -1);
  EXPECT_EQ(amounts(), (std::vector<double>{0, -50, 50})) << "copyNode copies counts, not amounts";
  holds.dropNode(2);
  holds.change(-1, 0, 9, 0, 50, 1);
  EXPECT_EQ(amounts(), (std::vector<double>{0, -50, 50}));
}

using GrantListTest = SampleValues;

TEST_F(GrantListTest, WritesAValueOnceInACycleUnlessItHasTasks) {
  GrantList& grants = tables.grants;
  const auto records = [&grants] {
    std::vector<int32_t> all;
    for (const Grant& one : grants.records) all.insert(all.end(), {one.client, one.agent, one.value, one.offset});
    return all;
  };
  const Value value = make({CPUS, 5});
  grants.add(1, 2, value, {});
  grants.add(3, 4, value, Numbers{3, 0});
  grants.add(3, 5, value, {});
  EXPECT_EQ(records(), (std::vector<int32_t>{1, 2, 0, 0, 3, 4, 1, 4, 3, 5, 0, 0}));
  Numbers output(grants.outputLength());
  grants.writeOutput(output.data());
  EXPECT_EQ(output, (Numbers{2, CPUS, 5, 0, 2, CPUS, 5, 2, 3, 0}));

  grants.clear();
  EXPECT_EQ(grants.count(), 0U);
  grants.add(1, 2, make({MEM, 6}), {});
  grants.add(1, 3, value, {});
  EXPECT_EQ(records(), (std::vector<int32_t>{1, 2, 0, 0, 1, 3, 1, 4}));
}

TEST(QuotaHeadroom, SurplusIsWhatNoGuaranteeNeeds) {
  RoleTable roles(1);
  ValueStore values;
  AgentTable agents(1, values);
  QuotaHeadroom headroom(roles, agents);
  const double quota[] = {4, NO_LIMIT};
  roles.setRole(0, -1, -1, -1, 0);
  roles.setQuota(0, quota);
  agents.headroom[0] = 6;
  headroom.begin();
  EXPECT_TRUE(headroom.requiredAny);
  EXPECT_EQ(headroom.surplus(0), 2);
  headroom.holdBack(0);
  headroom.end();
  EXPECT_FALSE(headroom.hasRelaxed());
  agents.headroom[0] = 7;
  EXPECT_TRUE(headroom.hasRelaxed());
  headroom.meet(0, 4);
  headroom.recount();
  EXPECT_FALSE(headroom.requiredAny);
  EXPECT_TRUE(headroom.hasRelaxed());
  agents.headroom[0] = -1;
  EXPECT_EQ(headroom.surplus(0), 0);
}

}  // namespace
}  // namespace mete

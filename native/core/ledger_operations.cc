/**
 * Operations on the ledger and its refusals (see opcodes.h). Twin of src/allocator/engine/ledger-operations.ts.
 */
#include <utility>
#include <vector>

#include "core/inlining.h"
#include "core/operands.h"

namespace mete {

namespace {

void defineDescriptor(Operands& p) {
  DescriptorTable& descriptors = p.tables.values.descriptors;
  if (p.id() != descriptors.size()) p.fail("defines a descriptor out of turn");

  const int original = p.smallInteger(-1, descriptors.size());
  if (original >= 0) return descriptors.add(descriptors[original], {});

  Descriptor descriptor{};
  descriptor.identity = descriptors.size();
  descriptor.kind = p.smallInteger(0, p.kinds);
  descriptor.flags = static_cast<uint8_t>(p.smallInteger(0, 256));
  descriptor.role = p.idOrNone();
  descriptor.unit = p.positive();

  std::vector<double> key;
  for (int count = p.count(); count > 0; count--) key.push_back(p.number());
  descriptors.add(descriptor, std::move(key));
}

void setAgentTotals(Operands& p) {
  const ValueRef total = p.value();
  p.cycle.quotaMoved = true;
  for (int count = p.count(); count > 0; count--) p.tables.ledger.setTotal(p.agent(), total.get());
}

METE_FLATTEN void addHolding(Operands& p) {
  const int client = p.client();
  const int agent = p.agent();
  const int grants = p.count();
  p.tables.ledger.hold(client, agent, p.value().get(), grants);
  p.cycle.quotaMoved = true;
}

void addUnclaimed(Operands& p) {
  const int agent = p.agent();
  p.tables.ledger.addUnclaimed(agent, p.value().get());
  p.cycle.quotaMoved = true;
}

void dropUnclaimed(Operands& p) {
  p.tables.ledger.dropUnclaimed(p.agent());
  p.cycle.quotaMoved = true;
}

void withhold(Operands& p) {
  const int agent = p.agent();
  p.tables.ledger.withhold(agent, p.value().get());
  p.cycle.quotaMoved = true;
}

METE_FLATTEN void stageValue(Operands& p) {
  p.returns.stageValue(p.value());
}

METE_FLATTEN void stageGranted(Operands& p) {
  const std::vector<Value>& granted = p.tables.grants.granted;
  p.returns.stageGranted(granted[p.smallInteger(0, static_cast<int>(granted.size()))]);
}

METE_FLATTEN void stageReturn(Operands& p) {
  // Returns usually come in long series, so prefetch what the checks of a later one read.
  constexpr size_t NUMBERS = 5;
  constexpr size_t STEP = 8 * NUMBERS;
  p.tables.roles.prefetchClient(p.idAhead(STEP));
  p.tables.agents.all.prefetchMember(p.idAhead(STEP + 1));

  const int client = p.client();
  const int agent = p.agent();
  const int position = p.smallInteger(0, p.returns.valueCount());
  p.returns.stageReturn(client, agent, position, p.smallInteger(0, 2) == 1);
}

void stageUse(Operands& p) {
  const int number = p.smallInteger(0, p.returns.count());
  p.returns.stageUse(number, p.smallInteger(0, p.returns.valueCount()));
}

void releaseStaged(Operands& p) {
  p.returns.finish(p.smallInteger(0, 2) == 1);
  p.cycle.quotaMoved = true;
}

void releaseClient(Operands& p) {
  EngineTables& tables = p.tables;
  const int client = p.client();
  tables.output.clear();
  tables.output.push(tables.holdings.agentCount(client));

  for (int agent = 0; tables.holdings.agentCount(client) > 0; agent++) {
    if (tables.agents.exists(agent) && tables.ledger.releaseHolding(client, agent)) tables.output.push(agent);
  }
  p.cycle.quotaMoved = true;
}

void addFilter(Operands& p) {
  const int client = p.client();
  const int agent = p.agent();
  const ValueRef value = p.value();
  p.tables.output.clear();
  p.tables.output.push(p.tables.refusals.addFilter(client, agent, value.get()));
}

void endOneFilter(Operands& p) {
  constexpr size_t NUMBERS = 3;
  constexpr size_t STEP = 4 * NUMBERS;
  RefusalTable& refusals = p.tables.refusals;
  refusals.prefetchNumber(p.idAhead(4 * STEP));
  refusals.prefetchFilter(p.idAhead(3 * STEP), p.idAhead(3 * STEP + 1));
  refusals.prefetchRemoval(p.idAhead(2 * STEP));
  refusals.prefetchValue(p.idAhead(STEP));

  const int refusal = p.refusal();
  const int client = p.id();
  const int agent = refusals.agentOf(refusal);
  p.existing(refusals.endFilter(refusal, client), "filter");
  p.tables.agents.openAgent(agent);
}

/** Executes all consecutive END_FILTER operations in one loop, because the filters of a whole run expire together. */
METE_FLATTEN void endFilter(Operands& p) {
  do {
    endOneFilter(p);
  } while (p.takeOpcode(Op::END_FILTER));
}

void readFree(Operands& p) {
  Output& output = p.tables.output;
  const int agent = p.agent();
  const ValueRef free = p.tables.ledger.free(agent);
  output.clear();
  output.push(p.tables.ledger.overcommitted.has(agent) ? 1 : 0);
  output.pushValue(free.get());
}

void readHolding(Operands& p) {
  HoldingTable& holdings = p.tables.holdings;
  const int client = p.client();
  const int agent = p.agent();
  const int place = holdings.find(agent, client);
  p.tables.output.clear();
  p.tables.output.pushValue(place < 0 ? EMPTY : holdings.value(agent, place));
}

void readHoldings(Operands& p) {
  HoldingTable& holdings = p.tables.holdings;
  Output& output = p.tables.output;
  const int agent = p.agent();
  output.clear();
  output.push(holdings.count(agent));

  for (int place = 0; place < holdings.count(agent); place++) {
    output.push(holdings.client(agent, place));
    output.pushValue(holdings.value(agent, place));
  }
}

void readClient(Operands& p) {
  HoldingTable& holdings = p.tables.holdings;
  Output& output = p.tables.output;
  const int client = p.client();
  output.clear();
  output.push(holdings.agentCount(client));

  for (int agent = 0, left = holdings.agentCount(client); left > 0; agent++) {
    const int place = holdings.find(agent, client);
    if (place < 0) continue;

    output.push(agent);
    output.pushValue(holdings.value(agent, place));
    left--;
  }
}

void countHoldings(Operands& p) {
  const int client = p.client();
  p.tables.output.clear();
  p.tables.output.push(p.tables.holdings.agentCount(client));
}

void findRefusals(Operands& p) {
  const RefusalTable& refusals = p.tables.refusals;
  Output& output = p.tables.output;
  const int agent = p.agent();
  const ValueRef value = p.value();
  output.clear();

  for (int place = refusals.count(agent) - 1; place >= 0; place--) {
    if (p.tables.values.contains(refusals.value(agent, place), value.get())) output.push(refusals.number(agent, place));
  }
  output.push(-1);
}

void refusesFree(Operands& p) {
  const RefusalTable& refusals = p.tables.refusals;
  const int client = p.client();
  const int agent = p.agent();
  const ValueRef free = p.tables.ledger.free(agent);

  bool isRefused = false;
  for (int place = refusals.count(agent) - 1; place >= 0 && !isRefused; place--) {
    isRefused = refusals.isRefusedBy(agent, place, client) &&
                p.tables.values.contains(refusals.value(agent, place), free.get());
  }

  p.tables.output.clear();
  p.tables.output.push(isRefused ? 1 : 0);
}

void readRefusal(Operands& p) {
  Output& output = p.tables.output;
  const RefusalTable& refusals = p.tables.refusals;
  const int refusal = p.refusal();
  output.clear();
  output.push(refusals.agentOf(refusal));
  output.pushValue(refusals.value(refusals.agentOf(refusal), refusals.placeOf(refusal)));
}

void readMemory(Operands& p) {
  const ValueStore& values = p.tables.values;
  p.tables.output.clear();
  p.tables.output.pushPair(static_cast<double>(values.count()), static_cast<double>(values.cellCount()));
}

constexpr Operation LEDGER_OPERATIONS[] = {
    {Op::DEFINE_DESCRIPTOR, defineDescriptor},
    {Op::SET_AGENT_TOTALS, setAgentTotals},
    {Op::ADD_HOLDING, addHolding},
    {Op::ADD_UNCLAIMED, addUnclaimed},
    {Op::DROP_UNCLAIMED, dropUnclaimed},
    {Op::WITHHOLD, withhold},
    {Op::STAGE_VALUE, stageValue},
    {Op::STAGE_GRANTED, stageGranted},
    {Op::STAGE_RETURN, stageReturn},
    {Op::STAGE_USE, stageUse},
    {Op::RELEASE, releaseStaged},
    {Op::RELEASE_CLIENT, releaseClient},
    {Op::ADD_FILTER, addFilter},
    {Op::END_FILTER, endFilter},
    {Op::READ_FREE, readFree},
    {Op::READ_HOLDING, readHolding},
    {Op::READ_HOLDINGS, readHoldings},
    {Op::READ_CLIENT, readClient},
    {Op::COUNT_HOLDINGS, countHoldings},
    {Op::FIND_REFUSALS, findRefusals},
    {Op::REFUSES_FREE, refusesFree},
    {Op::READ_REFUSAL, readRefusal},
    {Op::READ_MEMORY, readMemory},
};

}  // namespace

std::span<const Operation> ledgerOperations() {
  return LEDGER_OPERATIONS;
}

}  // namespace mete

/**
 * Operations on agents, their available resources, refusals and exclusions (see opcodes.h). Twin of
 * src/allocator/engine/agent-operations.ts.
 */
#include "core/inlining.h"
#include "core/operands.h"

namespace mete {

namespace {

void setAgent(Operands& p) {
  AgentTable& agents = p.tables.agents;
  const int agent = p.freshId(agents.capacity());
  const uint32_t ordinal = p.word();
  const bool offerable = p.smallInteger(0, 2) == 1;
  const int bars = p.smallInteger(0, 256);
  agents.setAgent(agent, ordinal, offerable, bars);
}

void removeAgent(Operands& p) {
  const int agent = p.agent();
  if (p.tables.refusals.latest(agent) >= 0) p.fail("removes an agent that has refusals");
  p.tables.agents.removeAgent(agent);
  p.cycle.quotaMoved = true;
}

void setAvailable(Operands& p) {
  const int agent = p.agent();
  const double* vector = p.vector();
  const int count = p.count();
  p.lots.clear();
  for (int l = 0; l < count; l++) {
    EngineLot lot{};
    lot.descriptor = p.id();
    lot.kind = p.smallInteger(0, p.kinds);
    lot.flags = static_cast<uint8_t>(p.smallInteger(0, 256));
    lot.role = p.idOrNone();
    lot.amount = p.number();
    lot.value = p.value();
    p.lots.push_back(lot);
  }
  p.tables.agents.setAvailable(agent, vector, p.lots);
  p.cycle.quotaMoved = true;
}

void copyAvailable(Operands& p) {
  const int from = p.agent();
  p.cycle.quotaMoved = true;
  for (int count = p.count(); count > 0; count--) p.tables.agents.copyAvailable(from, p.agent());
}

void defineValue(Operands& p) {
  ValueTable& values = p.tables.values;
  if (p.id() != values.size()) p.fail("defines a value out of turn");
  values.define(p.content());
}

void addRefusal(Operands& p) {
  RefusalTable& refusals = p.tables.refusals;
  const int refusal = p.freshId(refusals.capacity());
  const int agent = p.agent();
  const double* vector = p.vector();
  const int count = p.count();
  p.refusedLots.clear();
  for (int l = 0; l < count; l++) {
    RefusedLot lot{};
    lot.descriptor = p.id();
    lot.amount = p.number();
    lot.value = p.value();
    p.refusedLots.push_back(lot);
  }
  if (refusals.exists(refusal)) p.fail("adds a refusal that exists");
  refusals.add(refusal, agent, vector, p.refusedLots);
}

void removeRefusal(Operands& p) {
  const int refusal = p.refusal();
  p.tables.agents.openAgent(p.tables.refusals.agent(refusal));
  p.tables.refusals.remove(refusal);
}

void setOneRefused(Operands& p) {
  constexpr size_t NUMBERS = 4;
  constexpr size_t LATER = 16 * NUMBERS;
  p.tables.refusals.prefetchClient(p.idAhead(LATER), p.idAhead(LATER + 1));

  const int refusal = p.refusal();
  const int client = p.client();
  const bool refused = p.smallInteger(0, 2) == 1;
  p.tables.refusals.setRefused(refusal, client, refused);
  if (!refused) p.tables.agents.openAgent(p.tables.refusals.agent(refusal));
}

/** The filters of a whole run expire together. */
METE_FLATTEN void setRefused(Operands& p) {
  do {
    setOneRefused(p);
  } while (p.takeOpcode(Op::SET_REFUSED));
}

/** Reads the number of a row of exclusions; the next free number adds a row. */
AgentSet& readExclusions(Operands& p) {
  Exclusions& excluded = p.tables.excluded;
  const size_t constraint = p.smallInteger(0, static_cast<int>(excluded.size()) + 1);
  if (constraint == excluded.size()) excluded.emplace_back();
  return excluded[constraint];
}

void setExcluded(Operands& p) {
  AgentSet& row = readExclusions(p);
  const int agent = p.agent();
  if (p.smallInteger(0, 2) == 1) {
    row.add(agent);
  } else if (row.has(agent)) {
    row.remove(agent);
    p.tables.agents.openAgent(agent);
  }
}

void excludeAll(Operands& p) {
  readExclusions(p) = p.tables.agents.all;
}

void nameAgent(Operands& p) {
  p.tables.agents.named.add(p.agent());
}

void nameAgents(Operands& p) {
  AgentTable& agents = p.tables.agents;
  const int word = p.smallInteger(0, agents.capacity() / static_cast<int>(AgentSet::WORD_BITS) + 1);
  agents.named.addWord(word, p.word());
}

void setMaxHashed(Operands& p) {
  p.cycle.maxHashed = p.idOrNone();
}

constexpr Operation AGENT_OPERATIONS[] = {
    {Op::SET_AGENT, setAgent},           {Op::REMOVE_AGENT, removeAgent}, {Op::SET_AVAILABLE, setAvailable},
    {Op::COPY_AVAILABLE, copyAvailable}, {Op::ADD_REFUSAL, addRefusal},   {Op::REMOVE_REFUSAL, removeRefusal},
    {Op::SET_REFUSED, setRefused},       {Op::SET_EXCLUDED, setExcluded}, {Op::NAME_AGENT, nameAgent},
    {Op::DEFINE_VALUE, defineValue},     {Op::NAME_AGENTS, nameAgents},   {Op::EXCLUDE_ALL, excludeAll},
    {Op::SET_MAX_HASHED, setMaxHashed},
};

}  // namespace

std::span<const Operation> agentOperations() {
  return AGENT_OPERATIONS;
}

}  // namespace mete

/** Operations on agents and their exclusions (see opcodes.h). Twin of src/allocator/engine/agent-operations.ts. */
#include <utility>
#include <vector>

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
  p.tables.ledger.reserve();
  p.tables.refusals.reserve(static_cast<size_t>(agents.idLimit()));
}

void removeAgent(Operands& p) {
  const int agent = p.agent();
  if (p.tables.refusals.count(agent) > 0) p.fail("removes an agent that has refusals");
  p.tables.ledger.removeAgent(agent);
  p.tables.agents.removeAgent(agent);
  p.cycle.quotaMoved = true;
}

/**
 * Reads the number of a constraint, and returns the agents that it excludes. The first unused number creates a
 * constraint.
 */
AgentSet& readExclusions(Operands& p) {
  Exclusions& excluded = p.tables.excluded;
  const size_t constraint = p.smallInteger(0, static_cast<int>(excluded.size()) + 1);
  if (constraint == excluded.size()) excluded.emplace_back();
  return excluded[constraint];
}

void setExcluded(Operands& p) {
  AgentSet& excludedAgents = readExclusions(p);
  const int agent = p.agent();
  if (p.smallInteger(0, 2) == 1) {
    excludedAgents.add(agent);
  } else if (excludedAgents.has(agent)) {
    excludedAgents.remove(agent);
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

void setFamilies(Operands& p) {
  const int cpusKind = p.smallInteger(0, p.kinds);
  const int memKind = p.smallInteger(0, p.kinds);
  std::vector<EngineFamily> list;
  for (int count = p.count(); count > 0; count--) list.push_back({p.count(), p.positive()});
  p.tables.agents.families.set(std::move(list), cpusKind, memKind);
}

void setAgentFamily(Operands& p) {
  FamilyTable& families = p.tables.agents.families;
  const int agent = p.agent();
  families.assign(agent, p.smallInteger(0, families.count()));
}

constexpr Operation AGENT_OPERATIONS[] = {
    {Op::SET_AGENT, setAgent},          {Op::REMOVE_AGENT, removeAgent}, {Op::SET_EXCLUDED, setExcluded},
    {Op::NAME_AGENT, nameAgent},        {Op::NAME_AGENTS, nameAgents},   {Op::EXCLUDE_ALL, excludeAll},
    {Op::SET_MAX_HASHED, setMaxHashed}, {Op::SET_FAMILIES, setFamilies}, {Op::SET_AGENT_FAMILY, setAgentFamily},
};

}  // namespace

std::span<const Operation> agentOperations() {
  return AGENT_OPERATIONS;
}

}  // namespace mete

/**
 * Operations on agents and their exclusions (see `opcodes.ts`). Twin of
 * native/core/agent_operations.
 */
import type { TieredFamily } from '../agents/families.js';
import { AgentSet, WORD_BITS } from './agent-set.js';
import { Op } from './opcodes.js';
import type { Handlers, Operands } from './operands.js';

function setAgent(p: Operands): void {
  const { agents } = p.tables;
  const agent = p.freshId(agents.capacity);
  const ordinal = p.integer(0, 2 ** 32);
  const offerable = p.integer(0, 2);
  const bars = p.integer(0, 256);
  agents.setAgent(agent, ordinal, offerable, bars);
  p.tables.ledger.reserve();
  p.tables.refusals.reserve(agents.capacity);
}

function removeAgent(p: Operands): void {
  const agent = p.agent();
  const { agents, ledger, refusals } = p.tables;
  if (refusals.count(agent) > 0) p.fail('removes an agent that has refusals');
  ledger.removeAgent(agent);
  agents.removeAgent(agent);
  p.cycle.quotaMoved = true;
}

/**
 * Reads the number of a constraint, and returns the agents that it excludes. The first unused number creates a
 * constraint.
 */
function readExclusions(p: Operands): AgentSet {
  const { excluded } = p.tables;
  const constraint = p.integer(0, excluded.length + 1);
  return (excluded[constraint] ??= new AgentSet());
}

function setExcluded(p: Operands): void {
  const excludedAgents = readExclusions(p);
  const agent = p.agent();
  if (p.integer(0, 2) === 1) {
    excludedAgents.add(agent);
  } else if (excludedAgents.has(agent)) {
    excludedAgents.delete(agent);
    p.tables.agents.openAgent(agent);
  }
}

function excludeAll(p: Operands): void {
  readExclusions(p).assign(p.tables.agents.all);
}

function nameAgent(p: Operands): void {
  p.tables.agents.named.add(p.agent());
}

function nameAgents(p: Operands): void {
  const { agents } = p.tables;
  const word = p.integer(0, Math.floor(agents.capacity / WORD_BITS) + 1);
  agents.named.addWord(word, p.integer(0, 2 ** 32));
}

function setMaxHashed(p: Operands): void {
  p.cycle.maxHashed = p.idOrNone();
}

function setFamilies(p: Operands): void {
  const cpusKind = p.integer(0, p.kinds);
  const memKind = p.integer(0, p.kinds);
  const list: TieredFamily[] = [];
  for (let count = p.count(); count > 0; count--) list.push({ tier: p.count(), ratio: p.positive() });
  p.tables.agents.families.set(list, cpusKind, memKind);
}

function setAgentFamily(p: Operands): void {
  const { families } = p.tables.agents;
  const agent = p.agent();
  families.assign(agent, p.integer(0, families.list.length));
}

export const AGENT_OPERATIONS: Handlers = [
  [Op.SET_AGENT, setAgent],
  [Op.REMOVE_AGENT, removeAgent],
  [Op.SET_EXCLUDED, setExcluded],
  [Op.NAME_AGENT, nameAgent],
  [Op.NAME_AGENTS, nameAgents],
  [Op.EXCLUDE_ALL, excludeAll],
  [Op.SET_MAX_HASHED, setMaxHashed],
  [Op.SET_FAMILIES, setFamilies],
  [Op.SET_AGENT_FAMILY, setAgentFamily],
];

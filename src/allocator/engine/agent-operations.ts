/**
 * Operations on agents, their available resources, refusals and exclusions (see `opcodes.ts`). Twin of
 * native/core/agent_operations.
 */
import { AgentSet, WORD_BITS } from './agent-set.js';
import type { EngineLot } from './agent-table.js';
import { Op } from './opcodes.js';
import type { Handlers, Operands } from './operands.js';
import type { RefusedLot } from './refusals.js';

function setAgent(p: Operands): void {
  const { agents } = p.tables;
  const agent = p.freshId(agents.capacity);
  const ordinal = p.integer(0, 2 ** 32);
  const offerable = p.integer(0, 2);
  const bars = p.integer(0, 256);
  agents.setAgent(agent, ordinal, offerable, bars);
}

function removeAgent(p: Operands): void {
  const agent = p.agent();
  const { agents, refusals } = p.tables;
  if (refusals.latest(agent) >= 0) p.fail('removes an agent that has refusals');
  agents.removeAgent(agent);
  p.cycle.quotaMoved = true;
}

function setAvailable(p: Operands): void {
  const agent = p.agent();
  const at = p.vector();
  const count = p.count();
  const lots: EngineLot[] = [];
  for (let l = 0; l < count; l++) {
    const descriptor = p.id();
    const kind = p.integer(0, p.kinds);
    const flags = p.integer(0, 256);
    const role = p.idOrNone();
    const amount = p.number();
    const value = p.value();
    lots.push({ descriptor, kind, flags, role, amount, value, offeredRun: 0 });
  }
  p.tables.agents.setAvailable(agent, p.buffer, at, lots);
  p.cycle.quotaMoved = true;
}

function copyAvailable(p: Operands): void {
  const from = p.agent();
  p.cycle.quotaMoved = true;
  for (let count = p.count(); count > 0; count--) p.tables.agents.copyAvailable(from, p.agent());
}

function defineValue(p: Operands): void {
  const { values } = p.tables;
  const value = p.id();
  if (value !== values.size) p.fail('defines a value out of turn');
  values.define(p.content());
}

function addRefusal(p: Operands): void {
  const { refusals } = p.tables;
  const refusal = p.freshId(refusals.capacity);
  const agent = p.agent();
  const at = p.vector();
  const count = p.count();
  const lots: RefusedLot[] = [];
  for (let l = 0; l < count; l++) {
    const descriptor = p.id();
    const amount = p.number();
    lots.push({ descriptor, amount, value: p.value() });
  }
  if (refusals.exists(refusal)) p.fail('adds a refusal that exists');
  refusals.add(refusal, agent, p.buffer, at, lots);
}

function removeRefusal(p: Operands): void {
  const refusal = p.refusal();
  const { refusals, agents } = p.tables;
  agents.openAgent(refusals.agent[refusal]!);
  refusals.remove(refusal);
}

function setRefused(p: Operands): void {
  const refusal = p.refusal();
  const client = p.client();
  const refused = p.integer(0, 2);
  const { refusals, agents } = p.tables;
  refusals.setRefused(refusal, client, refused);
  if (refused === 0) agents.openAgent(refusals.agent[refusal]!);
}

/** Reads the number of a row of exclusions; the next free number adds a row. */
function readExclusions(p: Operands): AgentSet {
  const { excluded } = p.tables;
  const constraint = p.integer(0, excluded.length + 1);
  return (excluded[constraint] ??= new AgentSet());
}

function setExcluded(p: Operands): void {
  const row = readExclusions(p);
  const agent = p.agent();
  if (p.integer(0, 2) === 1) {
    row.add(agent);
  } else if (row.has(agent)) {
    row.delete(agent);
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

export const AGENT_OPERATIONS: Handlers = [
  [Op.SET_AGENT, setAgent],
  [Op.REMOVE_AGENT, removeAgent],
  [Op.SET_AVAILABLE, setAvailable],
  [Op.COPY_AVAILABLE, copyAvailable],
  [Op.ADD_REFUSAL, addRefusal],
  [Op.REMOVE_REFUSAL, removeRefusal],
  [Op.SET_REFUSED, setRefused],
  [Op.SET_EXCLUDED, setExcluded],
  [Op.NAME_AGENT, nameAgent],
  [Op.DEFINE_VALUE, defineValue],
  [Op.NAME_AGENTS, nameAgents],
  [Op.EXCLUDE_ALL, excludeAll],
  [Op.SET_MAX_HASHED, setMaxHashed],
];

/** Operations on the ledger and its refusals (see `opcodes.ts`). Twin of native/core/ledger_operations. */
import { Op } from './opcodes.js';
import type { Handlers, Operands } from './operands.js';
import { EMPTY } from './values.js';

function defineDescriptor(p: Operands): void {
  const { list } = p.tables.values.descriptors;
  if (p.id() !== list.length) p.fail('defines a descriptor out of turn');

  const original = p.integer(-1, list.length);
  if (original >= 0) return void p.tables.values.descriptors.add(list[original]!);

  const kind = p.integer(0, p.kinds);
  const flags = p.integer(0, 256);
  const role = p.idOrNone();
  const unit = p.positive();
  const key: number[] = [];
  for (let count = p.count(); count > 0; count--) key.push(p.number());
  p.tables.values.descriptors.add({ identity: list.length, kind, flags, role, unit, key });
}

function setAgentTotals(p: Operands): void {
  const { ledger, values } = p.tables;
  const total = p.value();
  p.cycle.quotaMoved = true;
  try {
    for (let count = p.count(); count > 0; count--) ledger.setTotal(p.agent(), total);
  } finally {
    values.drop(total);
  }
}

function addHolding(p: Operands): void {
  const client = p.client();
  const agent = p.agent();
  const grants = p.count();
  const value = p.value();
  p.tables.ledger.hold(client, agent, value, grants);
  p.tables.values.drop(value);
  p.cycle.quotaMoved = true;
}

function addUnclaimed(p: Operands): void {
  const agent = p.agent();
  const value = p.value();
  p.tables.ledger.addUnclaimed(agent, value);
  p.tables.values.drop(value);
  p.cycle.quotaMoved = true;
}

function dropUnclaimed(p: Operands): void {
  p.tables.ledger.dropUnclaimed(p.agent());
  p.cycle.quotaMoved = true;
}

function withhold(p: Operands): void {
  const agent = p.agent();
  const value = p.value();
  p.tables.ledger.withhold(agent, value);
  p.tables.values.drop(value);
  p.cycle.quotaMoved = true;
}

function stageValue(p: Operands): void {
  p.returns.stageValue(p.value());
}

function stageGranted(p: Operands): void {
  const { granted } = p.tables.grants;
  p.returns.stageGranted(granted[p.integer(0, granted.length)]!);
}

function stageReturn(p: Operands): void {
  const client = p.client();
  const agent = p.agent();
  const position = p.integer(0, p.returns.valueCount);
  p.returns.stageReturn(client, agent, position, p.integer(0, 2));
}

function stageUse(p: Operands): void {
  const number = p.integer(0, p.returns.count);
  p.returns.stageUse(number, p.integer(0, p.returns.valueCount));
}

function release(p: Operands): void {
  p.returns.finish(p.integer(0, 2) === 1);
  p.cycle.quotaMoved = true;
}

function releaseClient(p: Operands): void {
  const { agents, holdings, ledger, output } = p.tables;
  const client = p.client();
  output.clear();
  output.push(holdings.agentCount(client));

  for (let agent = 0; holdings.agentCount(client) > 0; agent++) {
    if (agents.exists(agent) && ledger.releaseHolding(client, agent)) output.push(agent);
  }
  p.cycle.quotaMoved = true;
}

function addFilter(p: Operands): void {
  const { output, refusals, values } = p.tables;
  const client = p.client();
  const agent = p.agent();
  const value = p.value();
  output.clear();
  output.push(refusals.addFilter(client, agent, value));
  values.drop(value);
}

function endFilter(p: Operands): void {
  const { agents, refusals } = p.tables;
  const refusal = p.refusal();
  const client = p.id();
  const agent = refusals.agentOf(refusal);
  p.existing(refusals.endFilter(refusal, client), 'filter');
  agents.openAgent(agent);
}

function readFree(p: Operands): void {
  const { ledger, output, values } = p.tables;
  const agent = p.agent();
  const free = ledger.free(agent);
  output.clear();
  output.push(Number(ledger.overcommitted.has(agent)));
  output.pushValue(free);
  values.drop(free);
}

function readHolding(p: Operands): void {
  const { holdings, output } = p.tables;
  const client = p.client();
  const agent = p.agent();
  const place = holdings.find(agent, client);
  output.clear();
  output.pushValue(place < 0 ? EMPTY : holdings.value(agent, place));
}

function readHoldings(p: Operands): void {
  const { holdings, output } = p.tables;
  const agent = p.agent();
  output.clear();
  output.push(holdings.count(agent));

  for (let place = 0; place < holdings.count(agent); place++) {
    output.push(holdings.client(agent, place));
    output.pushValue(holdings.value(agent, place));
  }
}

function readClient(p: Operands): void {
  const { holdings, output } = p.tables;
  const client = p.client();
  output.clear();
  output.push(holdings.agentCount(client));

  for (let agent = 0, left = holdings.agentCount(client); left > 0; agent++) {
    const place = holdings.find(agent, client);
    if (place < 0) continue;

    output.push(agent);
    output.pushValue(holdings.value(agent, place));
    left--;
  }
}

function countHoldings(p: Operands): void {
  const { holdings, output } = p.tables;
  const client = p.client();
  output.clear();
  output.push(holdings.agentCount(client));
}

function findRefusals(p: Operands): void {
  const { output, refusals, values } = p.tables;
  const agent = p.agent();
  const value = p.value();
  output.clear();

  for (let place = refusals.count(agent) - 1; place >= 0; place--) {
    if (values.contains(refusals.value(agent, place), value)) output.push(refusals.number(agent, place));
  }
  output.push(-1);
  values.drop(value);
}

function refusesFree(p: Operands): void {
  const { ledger, output, refusals, values } = p.tables;
  const client = p.client();
  const agent = p.agent();
  const free = ledger.free(agent);

  let isRefused = false;
  for (let place = refusals.count(agent) - 1; place >= 0 && !isRefused; place--) {
    isRefused = refusals.isRefusedBy(agent, place, client) && values.contains(refusals.value(agent, place), free);
  }

  output.clear();
  output.push(Number(isRefused));
  values.drop(free);
}

function readRefusal(p: Operands): void {
  const { output, refusals } = p.tables;
  const refusal = p.refusal();
  output.clear();
  output.push(refusals.agentOf(refusal));
  output.pushValue(refusals.value(refusals.agentOf(refusal), refusals.placeOf(refusal)));
}

function readMemory(p: Operands): void {
  const { output, values } = p.tables;
  output.clear();
  output.pushPair(values.count, values.cellCount);
}

export const LEDGER_OPERATIONS: Handlers = [
  [Op.DEFINE_DESCRIPTOR, defineDescriptor],
  [Op.SET_AGENT_TOTALS, setAgentTotals],
  [Op.ADD_HOLDING, addHolding],
  [Op.ADD_UNCLAIMED, addUnclaimed],
  [Op.DROP_UNCLAIMED, dropUnclaimed],
  [Op.WITHHOLD, withhold],
  [Op.STAGE_VALUE, stageValue],
  [Op.STAGE_GRANTED, stageGranted],
  [Op.STAGE_RETURN, stageReturn],
  [Op.STAGE_USE, stageUse],
  [Op.RELEASE, release],
  [Op.RELEASE_CLIENT, releaseClient],
  [Op.ADD_FILTER, addFilter],
  [Op.END_FILTER, endFilter],
  [Op.READ_FREE, readFree],
  [Op.READ_HOLDING, readHolding],
  [Op.READ_HOLDINGS, readHoldings],
  [Op.READ_CLIENT, readClient],
  [Op.COUNT_HOLDINGS, countHoldings],
  [Op.FIND_REFUSALS, findRefusals],
  [Op.REFUSES_FREE, refusesFree],
  [Op.READ_REFUSAL, readRefusal],
  [Op.READ_MEMORY, readMemory],
];

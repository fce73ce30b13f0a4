/** Random valid operations on the ledger. Values that must be held or refused are read from the world's engine. */
import { UNCLAIMED } from '../../../src/allocator/engine/holdings.js';
import { Op, ReleaseVerdict, SAME_VALUE } from '../../../src/allocator/engine/opcodes.js';
import { lotEnd } from '../../../src/allocator/engine/packed-lots.js';
import { giveBack } from './packed.js';
import type { World, WorldClient } from './world.js';

interface Holding {
  readonly client: number;
  readonly agent: number;
  readonly value: readonly number[];
}

/** The holdings of clients on an agent. */
function holdingsOn(world: World, agent: number): Holding[] {
  const output = world.ask(Op.READ_HOLDINGS, agent);
  const holdings: Holding[] = [];
  for (let at = 1; at < output.length; at += 2 + output[at + 1]!) {
    const value = output.slice(at + 1, at + 2 + output[at + 1]!);
    if (output[at] !== UNCLAIMED) holdings.push({ client: output[at]!, agent, value });
  }
  return holdings;
}

/** Some lots of a value, whole or in part. */
function partOf({ choices }: World, value: readonly number[]): number[] {
  const cells = Float64Array.from(value);
  const lots: number[] = [];
  for (let lot = 1; lot < value.length; lot = lotEnd(cells, lot)) {
    if (choices.chance(30)) continue;

    const amount = value[lot + 1]!;
    if (amount > 0) {
      lots.push(value[lot]!, Math.ceil(amount / choices.one([1, 2, 4])));
    } else {
      const item = Math.min(value[lot + 2]! + choices.below(3), value[lot + 3]!);
      lots.push(value[lot]!, -2, item, item);
    }
  }
  return [lots.length, ...lots];
}

/** What is free on an agent, a part of it, or anything. */
export function valueOn(world: World, agent: number): number[] {
  if (world.choices.chance(30)) return world.value(6);

  const free = world.ask(Op.READ_FREE, agent).slice(1);
  return world.choices.chance(50) ? free : partOf(world, free);
}

/** Frees what clients hold on an agent, and gives it a new total. */
export function refill(world: World, agent: number): void {
  for (const { client, value } of holdingsOn(world, agent)) world.write(...giveBack(client, agent, value));
  world.setTotals([agent]);
}

/** Gives a grant of the last cycle back, which its client may no longer hold. */
export function releaseGrant(world: World): void {
  const known = world.grants.filter(({ client, agent }) => world.clients.has(client) && world.agents.has(agent));
  if (known.length === 0) return;

  const { client, agent, value } = world.choices.one(known);
  world.write(Op.STAGE_GRANTED, value, Op.STAGE_RETURN, client, agent, 0, 0);
  world.ask(Op.RELEASE, 0);
}

/** Stages returns of the holdings on some agents, and releases or checks them. A few are not held, or misfit. */
export function release(world: World): void {
  const { choices } = world;
  const agents = new Set(Array.from({ length: 1 + choices.below(3) }, () => choices.one([...world.agents])));
  const returns = [...agents].flatMap((agent) => holdingsOn(world, agent)).filter(() => choices.chance(80));
  if (returns.length > 0 && choices.chance(15)) returns.push(choices.one(returns));

  let staged = 0;
  const stage = (value: readonly number[]): number => {
    world.write(Op.STAGE_VALUE, ...value);
    return staged++;
  };
  returns.forEach(({ client, agent, value }, number) => {
    const returned = choices.chance(70) ? value : partOf(world, value);
    world.write(Op.STAGE_RETURN, client, agent, stage(returned), choices.below(2));
    for (let uses = choices.one([0, 0, 0, 1, 1, 2]); uses > 0; uses--) {
      world.write(Op.STAGE_USE, number, stage(partOf(world, returned)));
    }
  });

  const [verdict, , ...refusals] = world.ask(Op.RELEASE, Number(choices.chance(15)));
  if (verdict !== ReleaseVerdict.VALID) return;

  refusals.forEach((refusal, number) => {
    const { client, agent } = returns[number]!;
    if (refusal >= 0) world.filters.push({ refusal, client, agent });
  });
}

export function addHolding(world: World, { id }: WorldClient): void {
  const agent = world.choices.one([...world.agents]);
  world.write(Op.ADD_HOLDING, id, agent, world.choices.below(3), ...valueOn(world, agent));
  if (world.choices.chance(20)) world.write(Op.ADD_HOLDING, id, world.choices.one([...world.agents]), 1, SAME_VALUE);
}

/** The client declines new resources, or those of an existing refusal. */
export function addFilter(world: World, { id: client }: WorldClient): void {
  const { choices, filters } = world;
  const other = filters.length > 0 && choices.chance(40) ? choices.one(filters) : undefined;
  const agent = other?.agent ?? choices.one([...world.agents]);
  const value = other === undefined ? valueOn(world, agent) : world.ask(Op.READ_REFUSAL, other.refusal).slice(1);
  filters.push({ refusal: world.ask(Op.ADD_FILTER, client, agent, ...value)[0]!, client, agent });
}

export function endFilter(world: World, at: number): void {
  const { refusal, client } = world.filters.splice(at, 1)[0]!;
  world.write(Op.END_FILTER, refusal, client);
}

export function withhold(world: World, agent: number): void {
  world.write(Op.WITHHOLD, agent, ...(world.choices.chance(40) ? [0] : valueOn(world, agent)));
}

export function readClient(world: World, { id }: WorldClient): void {
  world.ask(Op.COUNT_HOLDINGS, id);
  world.ask(Op.READ_CLIENT, id);

  const agent = world.choices.one([...world.agents]);
  world.ask(Op.READ_HOLDING, id, agent);
  world.ask(Op.REFUSES_FREE, id, agent);
}

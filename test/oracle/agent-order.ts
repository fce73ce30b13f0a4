/** The random order of all agents in a stage. */
import { mix32 } from '../../src/base/mix32.js';
import type { OracleAgent } from './agent.js';
import type { OracleState } from './state.js';

function positionOf(rank: number, count: number, salt: number): number {
  let bits = 1n;
  while (2n ** bits < count) bits++;

  let value = BigInt(rank);
  for (const round of [0, 1, 2, 3]) {
    value = ((value + BigInt(mix32(salt + round))) * 0x85ebca6bn) % 2n ** bits;
    value ^= value >> ((bits + 1n) / 2n);
  }
  return Number(value);
}

export function shuffledAgents(state: OracleState, salt: number): OracleAgent[] {
  const { filterGpuResources, maxHashedAgents, offersPerRun } = state.settings;
  const isAnyLimited = [...state.frameworks.values()].some((one) => one.demands.size > 0 || state.windows.hasAny(one));
  const isPermuted = state.agents.size > maxHashedAgents && (offersPerRun < Infinity || isAnyLimited);

  return [false, true].flatMap((isLast) => {
    const group = state.agentsInOrder().filter(({ hasGpus }) => (filterGpuResources && hasGpus) === isLast);
    const keyed = group.map((agent, rank) => {
      return { agent, key: isPermuted ? positionOf(rank, group.length, salt) : mix32(agent.ordinal ^ salt) };
    });
    return keyed.sort((a, b) => a.key - b.key).map(({ agent }) => agent);
  });
}

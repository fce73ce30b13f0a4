/**
 * The numbers at the end of generated ids: `<master>-S12`, `<master>-0003`. Users often see only the number, so a new
 * leader continues after the highest number that it knows, instead of beginning at 0.
 */
import type { AgentId, FrameworkId } from '../../protocol/schema/schema.js';
import type { Registry } from '../../protocol/stored/registry.js';
import type { MasterState } from './state.js';

const GENERATED_ID = /^[0-9a-f-]{36}(?:-u[0-9a-f]+)?-S?(\d{1,12})$/;

function numberAfter(id: string): number {
  return Number(GENERATED_ID.exec(id)?.[1] ?? -1) + 1;
}

export function noteAgentId(state: MasterState, id: AgentId): void {
  state.nextAgent = Math.max(state.nextAgent, numberAfter(id));
}

export function noteFrameworkId(state: MasterState, id: FrameworkId): void {
  state.nextFramework = Math.max(state.nextFramework, numberAfter(id));
}

export function noteStoredIds(state: MasterState, { agents, unreachable, gone, jobs }: Registry): void {
  for (const id of [...agents.keys(), ...unreachable.keys(), ...gone.keys()]) noteAgentId(state, id);
  for (const id of jobs.frameworks.values()) noteFrameworkId(state, id);
}

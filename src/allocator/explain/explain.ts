/** Explains a run by translating the engine's recorded decisions from numbers to names. */
import type { EngineFactory } from '../engine/engine.js';
import { ExplainingVisit, type Reason, type Verdict } from '../engine/explaining-visit.js';
import { TypeScriptEngine } from '../engine/typescript-engine.js';
import type { Allocation } from '../model.js';
import type { AllocatorState } from '../state.js';

/** The decision about one framework in one of its roles on an agent. */
export interface Asked {
  readonly agentId: string;
  readonly frameworkId: string;
  readonly role: string;
  /** Whether the decision was made in the first stage, which serves unmet guarantees before fair shares. */
  readonly isForGuarantee: boolean;
  readonly reason: Reason;
}

export interface Explanation {
  readonly allocation: Allocation;
  /** The decisions, in order. A framework has none for an agent if an earlier framework took all of that agent. */
  readonly asked: readonly Asked[];
}

/** Returns a factory for a TypeScript engine that records its decisions in `verdicts`. */
export function explainingEngine(verdicts: Verdict[]): EngineFactory {
  return (options) => new TypeScriptEngine(options, (...parts) => new ExplainingVisit(...parts, verdicts));
}

export function nameVerdicts(state: AllocatorState, verdicts: readonly Verdict[]): Asked[] {
  return verdicts.flatMap(({ agent, client, stage, reason }) => {
    const asked = state.clients.records[client];
    const agentId = state.agents.ids[agent];
    if (asked === undefined || agentId === undefined) return [];
    const { framework, role } = asked;
    const isForGuarantee = stage === 1;
    return [{ agentId, frameworkId: framework.id, role: role.name, isForGuarantee, reason }];
  });
}

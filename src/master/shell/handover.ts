/**
 * Decides when a leader that has lost most agents gives way to a standby, which may reach them. A leader that gives way
 * rejoins the election as a new master. Only masters from before the outage get a turn, so the handovers end if the
 * agents are really gone.
 */
import type { LogFunction } from '../../base/core.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import { OutageWatch, returnTimeMs } from '../core/agents/outage.js';
import type { MasterState } from '../core/state.js';

/** A master that was a standby for so many turns has not given way in this outage. */
const RESTED_TURNS = 10;

export class Handover {
  private readonly outage: OutageWatch;
  /** The agents that former leaders have marked unreachable. */
  private inherited: ReadonlyMap<AgentId, number> | null = null;

  constructor(
    private readonly state: MasterState,
    private readonly log: LogFunction,
  ) {
    this.outage = new OutageWatch(state);
  }

  /** `standbySinceMs`: since when this master knows its oldest standby; Infinity if it has none. */
  isDue(nowMs: number, standbySinceMs: number): boolean {
    const { state, outage } = this;
    const { electedMs, unreachableAgents, settings } = state;
    if (electedMs === null) return false;

    const inherited = (this.inherited ??= new Map(unreachableAgents));
    const wasOverdue = outage.isOverdue;
    outage.update(nowMs);
    if (!outage.isOverdue) return false;

    if (!wasOverdue) {
      this.log('warn', 'most agents are silent; their instances stay listed', { agents: outage.agents.size });
    }
    if (standbySinceMs === Infinity) return false;

    const marks = [...unreachableAgents].filter(([id]) => outage.agents.has(id));
    if (marks.some(([id, atMs]) => inherited.get(id) !== atMs)) return true;

    const turnMs = returnTimeMs(state);
    if (nowMs - electedMs < turnMs) return false;

    // The agents were lost with the former leader, so the registry does not tell when.
    if (marks.length === 0) return electedMs - settings.startMs >= RESTED_TURNS * turnMs;

    // A time after the election comes from a wrong clock.
    const beginMs = marks.reduce((latest, [, atMs]) => Math.max(latest, atMs), 0);
    return standbySinceMs < beginMs && beginMs <= electedMs;
  }
}

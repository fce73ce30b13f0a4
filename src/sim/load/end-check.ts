/**
 * Checks for lost tasks at the end of a test: every submitted task must have ended exactly once, and the master must
 * have none left.
 */
import { counted } from '../../base/counted.js';
import { printDuration } from '../../base/duration.js';
import type { Counts } from './measures.js';

type Metrics = Readonly<Record<string, number>>;

const STATES = ['staging', 'starting', 'running', 'killing'] as const;

const FRAMEWORK = /^master\/frameworks\/([^/]+)\/[^/]+\/tasks\/active\/task_(\w+)$/;

export interface End {
  readonly counts: Counts;
  /** /metrics/snapshot of the master at the end. */
  readonly master: Metrics;
  /** This test's jobs that the master lists as active. */
  readonly activeJobs?: number;
  /** Suffix of the names of this test's frameworks; tasks of other frameworks are ignored. '': there are no others. */
  readonly nameSuffix: string;
  /** Connections dropped during the test, so terminal updates may be duplicated. */
  readonly mayRepeat: boolean;
  /** How long the test has waited for the last task. */
  readonly drainMs: number;
}

/** The problems found, one per line; empty if there are none. */
export function checkEnd({ counts, master, activeJobs = 0, nameSuffix, mayRepeat, drainMs }: End): string[] {
  const { submitted, withdrawn, ended, endedAgain, toldAgain, waiting, live, agents } = counts;
  const problems: string[] = [];
  const repeated = endedAgain - toldAgain;
  if (repeated > 0 && !mayRepeat) problems.push(`${repeated} duplicate terminal status updates`);
  if (counts.startedAgain > 0) problems.push(`${counts.startedAgain} instances of jobs ran twice`);

  // Unfinished tasks would fail each of the other checks, too.
  if (waiting + live > 0) {
    const left = `${counted(waiting, 'task')} waiting and ${live} running or unacknowledged`;
    const advice = 'raise --drain, or lower --rate or --task-length. Tasks that stay in any case are lost';
    const hint = live + ended === 0 ? 'no task has run at all' : advice;
    return [`--drain ${printDuration(drainMs)} expired with ${left}; ${hint}`, ...problems];
  }

  const due = submitted - withdrawn;
  if (ended !== due) problems.push(`expected ${due} tasks to end, but ${ended} did`);
  if (activeJobs > 0) problems.push(`the master still lists ${activeJobs} jobs as active`);
  const { held, hasOthers } = activeTasks(master, nameSuffix);
  for (const state of STATES) {
    const count = held.get(state) ?? 0;
    if (count > 0) problems.push(`the master still has ${count} tasks in state ${state}`);
  }
  const cpus = master['master/cpus_used'] ?? 0;
  if (!hasOthers && cpus > 0) problems.push(`the master still reports ${cpus} cpus as used`);
  const known = (master['master/slaves_connected'] ?? agents) + (master['master/slaves_disconnected'] ?? 0);
  if (nameSuffix === '' && known !== agents) problems.push(`the master has ${known} agents, expected ${agents}`);
  return problems;
}

/** Tasks of this test's frameworks by state, and whether the master has other frameworks. */
function activeTasks(master: Metrics, nameSuffix: string): { held: ReadonlyMap<string, number>; hasOthers: boolean } {
  const held = new Map<string, number>();
  let hasOthers = false;
  for (const [metric, count] of Object.entries(master)) {
    const [, name, state] = FRAMEWORK.exec(metric) ?? [];
    if (name === undefined || state === undefined) continue;
    if (decodeURIComponent(name).endsWith(nameSuffix)) held.set(state, (held.get(state) ?? 0) + count);
    else hasOthers = true;
  }
  return { held, hasOthers };
}

/** The kill of the master during a load test, and the way back. */
import type { Counts } from './measures.js';
import type { Mark } from './result.js';
import type { Setup } from './scenarios.js';
import type { Watch } from './watch.js';
import type { RemoteWorker } from './worker-channel.js';

/** Callbacks of the function that kills a master. */
export interface Failover {
  /** Marks an event at the current time. */
  readonly mark: (text: string) => void;
  /** The master at this `host:port` leads now: agents and frameworks must connect to it. */
  readonly follow: (master: string) => void;
}

export interface RestartOptions {
  readonly setup: Setup;
  readonly workers: readonly RemoteWorker[];
  /** Kills the master and resolves when a master leads again. Null: the master was not started for the test. */
  readonly killMaster: ((failover: Failover) => Promise<void>) | null;
  /** Timeout for agents to register or reregister; absent: a minute, plus some time per agent. */
  readonly joinTimeoutMs?: number;
}

export interface Restart {
  readonly marks: readonly Mark[];
  readonly problems: () => string[];
  /** The master is still to be killed. */
  readonly isDue: () => boolean;
  readonly isUnderWay: () => boolean;
  /** Called with each sample. Throws if no master has taken over. */
  readonly update: (counts: Counts) => void;
}

const JOIN_MS = 60_000;
const JOIN_MS_PER_AGENT = 5;

/** Timeout for agents and frameworks to register. */
export function joinTimeout({ joinTimeoutMs }: RestartOptions, agents: number): number {
  return joinTimeoutMs ?? JOIN_MS + agents * JOIN_MS_PER_AGENT;
}

/** A test with a limited number of tasks is over when all of them run. */
export function isSubmitted({ submitted, running, lostRunning }: Counts, tasks: number): boolean {
  return tasks > 0 && submitted >= tasks && running - lostRunning >= tasks;
}

/** Agents and frameworks that must be registered, even after a failover. */
type ExpectedCounts = Readonly<Pick<Counts, 'agents' | 'frameworks'>>;

/** What must be back after a failover, with the text of its mark. */
const BACK = {
  agents: 'all agents have reconnected',
  frameworks: 'all frameworks have reconnected',
  runningAfterKill: 'a task submitted at the kill runs',
} as const;

/**
 * Kills the master at its time, or later when a limited number of tasks runs, and submits a task at that moment. Marks
 * the progress until that task runs and all agents and frameworks have reconnected.
 */
export function createRestart(watch: Watch, options: RestartOptions, registered: ExpectedCounts): Restart {
  const { setup, workers, killMaster } = options;
  const { restartAtMs, tasks } = setup.parameters;
  const expected = { ...registered, runningAfterKill: 1 };
  const marks: Mark[] = [];
  const mark = (text: string): void => void marks.push({ atMs: Math.round(watch.elapsedMs()), text });
  let state: 'waits' | 'starts' | 'serves' | 'done' = restartAtMs > 0 && killMaster !== null ? 'waits' : 'done';
  let failure: { readonly error: unknown } | null = null;
  let timeoutMs = 0;
  let missing = (Object.keys(BACK) as (keyof typeof BACK)[]).filter((who) => expected[who] > 0);
  const follow = (master: string): void => workers.forEach((worker) => worker.follow(master));
  return {
    marks,
    problems(): string[] {
      if (state === 'waits') {
        const reason = tasks > 0 ? `fewer than ${tasks} tasks ran in time` : 'the test ended before --restart-at';
        return [`the master was not killed: ${reason}`];
      }
      if (state !== 'serves') return [];
      return missing.map((who) => {
        if (who === 'runningAfterKill') return 'the task submitted when the master was killed does not run';
        return `only ${watch.last.counts[who]} of ${expected[who]} ${who} have reconnected`;
      });
    },
    isDue: () => state === 'waits',
    // `killMaster` itself fails if no master takes over.
    isUnderWay: () => state === 'starts' || (state === 'serves' && watch.elapsedMs() < timeoutMs),
    update(counts: Counts): void {
      if (failure !== null) throw failure.error;
      const isFull = tasks === 0 || isSubmitted(counts, tasks);
      if (state === 'waits' && watch.elapsedMs() >= restartAtMs && isFull) {
        state = 'starts';
        expected.runningAfterKill += counts.runningAfterKill; // those during reads do not count
        mark('master killed');
        const fail = (error: unknown): void => void (failure = { error });
        killMaster!({ mark, follow }).then(() => {
          state = 'serves';
          timeoutMs = watch.elapsedMs() + joinTimeout(options, expected.agents);
        }, fail);
        workers[0]?.submitOne();
      } else if (state === 'serves') {
        const back = missing.filter((who) => counts[who] >= expected[who]);
        for (const who of back) mark(who === 'runningAfterKill' && watch.jobs !== null ? 'a job starts' : BACK[who]);
        missing = missing.filter((who) => !back.includes(who));
        if (missing.length === 0) state = 'done';
      }
    },
  };
}

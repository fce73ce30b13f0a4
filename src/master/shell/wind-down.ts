/** Waits until a master can close its connections without losing what it has accepted or sent. */
import { sleep } from '../../base/wait.js';
import type { MasterState } from '../core/state.js';
import type { MasterRunner } from './backpressure.js';
import type { UnreadEvents } from './unread-events.js';

/** A framework that has made no call for this long is assumed to have handled its events. */
const QUIET_MS = 250;
/** The longest wait for such a pause. A framework may never cease to make calls. */
const MAX_WAIT_MS = 2000;
/**
 * How long a framework has to read a status or a message. The next master would repeat an unacknowledged status, and
 * PyMesos discards its unread events when a call fails. The whole stop stays below the 10 s that Docker allows.
 */
const READ_MS = 5000;
const POLL_MS = 5;

export async function windDown(
  state: MasterState,
  runner: MasterRunner,
  streams: ReadonlySet<UnreadEvents>,
): Promise<void> {
  if (runner.push({ type: 'StopRequested', at: runner.now() }) === 'stopped') return;

  const frameworks = [...state.frameworks.values()].filter(({ link, info }) => link !== null && info.runsJobs !== true);
  const lastCallMs = (): number => frameworks.reduce((last, framework) => Math.max(last, framework.lastCallMs), 0);
  const pauseMs = frameworks.length > 0 ? QUIET_MS : POLL_MS;

  for (let waitedMs = 0; waitedMs < MAX_WAIT_MS; waitedMs += pauseMs) {
    const before = lastCallMs();
    await sleep(pauseMs);
    if (runner.waiting === 0 && lastCallMs() === before) break;
  }

  const untilMs = performance.now() + READ_MS;
  const isUnread = ({ latestMs }: UnreadEvents): boolean => runner.now() < latestMs + READ_MS;
  while ([...streams].some(isUnread) && performance.now() < untilMs) await sleep(POLL_MS);
}

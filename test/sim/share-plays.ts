/**
 * Random plays for law 10 of docs/run/queue.md: roles arrive one after the other on a full cluster whose tasks never
 * end, so only preemption can give them their fair shares. The checker sees nothing but the tasks that really run.
 */
import type { Random } from '../../src/base/random.js';
import { PREEMPTION_DEFAULTS } from '../../src/master/core/preemption/settings.js';
import { ControlledCluster } from '../jobs/core/controlled-cluster.js';
import type { QueuePlay } from './queue-laws.js';
import { REAL_SETTINGS } from './real-settings.js';

const CPUS_OF_AGENT = 8;
const TIMES = { waitMs: 4000, noticeMs: 1000, gracePeriodMs: 1000 };

/** The longest pause after a search that has found no victim. */
const BACKOFF_MS = 16_000;

/** One preemption with its wait, and the time that master and agent take to react. */
const ROUND_MS = TIMES.waitMs + TIMES.noticeMs + TIMES.gracePeriodMs + 2000;

/** The max-min fair numbers of tasks, which may be fractions. */
function fairShares(wanted: readonly number[], places: number): number[] {
  let left = places;
  let level = Infinity;
  for (const [at, count] of [...wanted].sort((a, b) => a - b).entries()) {
    if (count * (wanted.length - at) > left) {
      level = left / (wanted.length - at);
      break;
    }
    left -= count;
  }
  return wanted.map((count) => Math.min(count, level));
}

export function playShares(random: Random, log?: (line: string) => void): QueuePlay {
  const agents = random.whole(1, 2);
  const cpus = random.pick([1, 2, 4]);
  const places = (agents * CPUS_OF_AGENT) / cpus;
  const on = new ControlledCluster(agents, [], {
    ...REAL_SETTINGS,
    preemption: { ...PREEMPTION_DEFAULTS, ...TIMES, fairShare: 1 },
  });
  on.advance(3000);
  const firstMs = on.world.nowMs;
  const wanted: number[] = [];
  const running = (): number[] => {
    return wanted.map((_, at) => on.infos().filter(({ name }) => name.startsWith(`r${at}.`)).length);
  };
  const seen = { shares: 0 };
  for (let at = 0, roles = random.whole(2, 4); at < roles; at++) {
    const count = at === 0 ? places : random.whole(1, places);
    const before = running();
    wanted.push(count);
    on.create({ name: `r${at}`, role: `r${at}`, count, restart: 'never', resources: { cpus, mem: 16 } });
    const due = fairShares(wanted, places).map(Math.floor);
    // A victim gives way when the claimant has waited as long as the victim had run.
    const untilMs = 2 * on.world.nowMs - firstMs + BACKOFF_MS + agents * roles * ROUND_MS;
    for (let now = running(); now.some((tasks, role) => tasks < due[role]!); now = running()) {
      log?.(`${on.world.nowMs}: ${now.join(' ')} of ${due.join(' ')}`);
      const robbed = before.findIndex((tasks, role) => now[role]! < Math.min(tasks, due[role]!));
      if (robbed >= 0) return { failure: `law 10: r${robbed} was preempted below its share`, seen };
      if (on.world.nowMs > untilMs) return { failure: `law 10: ${now.join(' ')} run of ${due.join(' ')}`, seen };
      on.advance(1000);
    }
    if (at > 0 && due[at]! > 0) seen.shares++;
    const launched = on.launched.length;
    on.advance(1000 * random.whole(1, 20));
    if (on.launched.length > launched + roles) return { failure: 'law 10: preemption continues at fair shares', seen };
  }
  return { failure: null, seen };
}

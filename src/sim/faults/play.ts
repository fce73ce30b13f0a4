/**
 * A random fault injection run as data: cluster, frameworks and the time of each fault. A play is a function of its
 * seed. A failing play can be run again without some of its parts.
 */
import type { AgentConfig } from '../../agent/core/config.js';
import type { MasterConfig } from '../../master/core/config.js';
import { createRandom, type Random } from '../../base/random.js';
import type { FrameworkModelConfig, PolicyName } from './framework-state.js';

export interface PlayAgent {
  readonly name: string;
  readonly resources: string;
  readonly atMs: number;
}

export type FaultType =
  | 'break-link'
  | 'cut-host'
  | 'crash-agent'
  | 'restart-agent'
  | 'reboot-agent'
  | 'crash-master'
  | 'freeze-master'
  | 'cut-master'
  | 'operate'
  | 'freeze'
  | 'crash-framework'
  | 'fail-over'
  | 'kill-executor'
  | 'hang-executor'
  | 'tear-down'
  | 'unregister-agent'
  | 'retire-agent';

export interface Fault {
  readonly type: FaultType;
  readonly atMs: number;
  readonly forMs: number;
  /** Selects the target: an index modulo the number of candidates. */
  readonly target: number;
}

export interface Play {
  readonly seed: number;
  readonly agents: readonly PlayAgent[];
  readonly frameworks: readonly (FrameworkModelConfig & { readonly atMs: number })[];
  readonly faults: readonly Fault[];
  /** End of fault injection; afterwards all work must finish. */
  readonly chaosMs: number;
  /** Maximum network latency. */
  readonly slowMs: number;
  /** Maximum duration of a write to the registry. */
  readonly storeMs: number;
  /** Number of masters; one leads. */
  readonly masters: number;
  readonly sessionMs: number;
  readonly master: Partial<MasterConfig>;
  readonly agent: Partial<AgentConfig>;
}

/** Relative frequency of each fault; agents that leave for good are drawn separately. */
const FAULTS: readonly (readonly [FaultType, number])[] = [
  ['break-link', 8],
  ['cut-host', 4],
  ['crash-agent', 3],
  ['restart-agent', 5],
  ['reboot-agent', 1],
  ['crash-master', 5],
  ['freeze-master', 2],
  ['cut-master', 1],
  ['operate', 3],
  ['freeze', 4],
  ['crash-framework', 2],
  ['fail-over', 2],
  ['kill-executor', 4],
  ['hang-executor', 2],
  ['tear-down', 0.3],
];

const POLICIES: readonly PolicyName[] = ['greedy', 'picky', 'holder', 'churning'];
const ROLES: readonly (readonly string[])[] = [['*'], ['ads'], ['eng'], ['eng/web'], ['ads', 'eng']];

export function createPlay(seed: number): Play {
  const random = createRandom(seed).split('plan');
  const departures = drawDepartures(createRandom(seed).split('departures'));
  const chaosMs = random.whole(20, 90) * 1000;
  return {
    seed,
    agents: times(random.whole(1, 4), (n) => ({
      name: `a${n + 1}`,
      resources: `cpus:${random.whole(2, 8)};mem:${random.whole(4, 16) * 256}`,
      atMs: random.whole(0, 3000),
    })),
    frameworks: times(random.whole(1, 4), (n) => drawFramework(random, n)),
    faults: [
      ...(random.chance(0.1) ? [] : times(random.whole(1, 14), () => drawFault(random, chaosMs))),
      ...departures,
    ],
    chaosMs,
    slowMs: random.pick([0, 5, 50, 2000]),
    // With a slow registry, other changes arrive while an agent is removed.
    storeMs: departures.length > 1 ? 2000 : 30,
    masters: random.pick([1, 1, 2, 3]),
    sessionMs: random.whole(1, 10) * 1000,
    master: {
      agentPingTimeoutMs: random.pick([1000, 5000]),
      maxAgentPingTimeouts: random.whole(2, 5),
      agentReregisterTimeoutMs: random.whole(2, 40) * 1000,
      allocator: { allocationIntervalMs: random.pick([100, 1000]) },
      ...(random.chance(0.5) ? { offerTimeoutMs: random.whole(1, 20) * 1000 } : {}),
      ...(random.chance(0.2) ? { agentRemovalRate: { count: 1, perMs: random.whole(1, 60) * 1000 } } : {}),
      ...(random.chance(0.2)
        ? { registryMaxAgentAgeMs: random.whole(1, 300) * 1000, registryGcIntervalMs: 10_000 }
        : {}),
    } as Partial<MasterConfig>,
    agent: {
      statusUpdateRetryMinMs: random.pick([200, 2000, 10_000]),
      registrationBackoffMs: random.pick([100, 1000]),
      registrationBackoffMaxMs: 5000,
      executorRegistrationTimeoutMs: random.whole(2, 10) * 1000,
      executorShutdownGracePeriodMs: random.whole(1, 5) * 1000,
      executorReregistrationTimeoutMs: random.whole(1, 5) * 1000,
    },
  };
}

function drawFramework(random: Random, n: number): Play['frameworks'][number] {
  const roles = random.pick(ROLES);
  const capabilities = ['MULTI_ROLE', ...(random.chance(0.7) ? ['PARTITION_AWARE'] : [])];
  if (random.chance(0.3)) capabilities.push('TASK_KILLING_STATE');
  return {
    name: `f${n + 1}`,
    info: {
      user: 'root',
      name: `f${n + 1}`,
      roles: [...roles],
      failoverTimeoutSeconds: random.chance(0.8) ? 1200 : random.whole(1, 20),
      checkpoint: random.chance(0.5),
      capabilities: capabilities.map((type) => ({ type })),
    },
    policy: random.pick(POLICIES),
    seed: random.whole(0, 2 ** 31),
    backlog: random.whole(5, 40),
    atMs: random.whole(0, 5000),
  };
}

function drawFault(random: Random, chaosMs: number): Fault {
  const sum = FAULTS.reduce((total, [, weight]) => total + weight, 0);
  let left = random.unit() * sum;
  const type = FAULTS.find(([, weight]) => (left -= weight) < 0)?.[0] ?? 'break-link';
  const forMs = random.chance(0.5) ? random.whole(0, 3000) : random.whole(0, 60_000);
  return { type, atMs: random.whole(0, chaosMs), forMs, target: random.whole(0, 1000) };
}

/** Agents that unregister, or that are drained to be marked gone and often unregister before that is done. */
function drawDepartures(random: Random): Fault[] {
  return times(random.pick([0, 0, 1, 2]), () => ({
    type: random.pick(['unregister-agent', 'retire-agent'] as const),
    atMs: random.whole(0, 20_000),
    forMs: random.whole(0, 10_000),
    target: random.whole(0, 1000),
  }));
}

function times<T>(count: number, make: (n: number) => T): T[] {
  return Array.from({ length: count }, (_, n) => make(n));
}

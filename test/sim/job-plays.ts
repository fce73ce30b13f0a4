/**
 * Random plays of the job controller: users change jobs at any time while masters, agents, tasks and connections fail.
 * At the end the faults stop, and what runs must be what was asked for.
 */
import type { EngineFactory } from '../../src/allocator/engine/engine.js';
import { createRandom, type Random } from '../../src/base/random.js';
import { obstacleFor } from '../../src/framework/core/controller/after.js';
import type { JobCall } from '../../src/framework/core/controller/events.js';
import { countOf, isService } from '../../src/framework/core/controller/policies.js';
import { isOver } from '../../src/framework/core/controller/state.js';
import type { JobSpec } from '../../src/protocol/messages/job.js';
import { isTerminal } from '../../src/protocol/messages/task.js';
import type { AgentId } from '../../src/protocol/schema/schema.js';
import { Cluster } from '../../src/sim/faults/cluster.js';
import { Network } from '../../src/sim/faults/network.js';
import { planLabels } from '../../src/sim/faults/task-plan.js';
import { createWorld, type World } from '../../src/sim/world.js';

const NAMES = ['web', 'sweep', 'db', 'report'] as const;
const CHAOS_MS = 120_000;
const QUIET_MS = 40 * 60_000;

/** A run with more steps than this is an endless loop. */
const STEP_LIMIT = 400_000;

export interface JobPlay {
  readonly failure: string | null;
  /** Tasks that were launched. */
  readonly tasks: number;
  readonly masters: number;
}

export interface JobPlayOptions {
  readonly engine: EngineFactory;
  readonly log?: (line: string) => void;
}

function randomSpec(random: Random): JobSpec {
  const name = random.pick(NAMES);
  const restart = name === 'web' ? 'always' : name === 'db' ? 'always' : random.pick(['never', 'on-failure'] as const);
  const plan = {
    forMs: random.whole(100, 30_000),
    end: restart === 'always' ? random.pick(['stay', 'stay', 'fail', 'finish', 'crash'] as const) : 'finish',
    kill: random.pick(['obey', 'slow'] as const),
  } as const;
  const labels = Object.fromEntries(planLabels(plan).map(({ key, value = '' }) => [key, value]));
  return {
    name,
    command: 'x',
    count: random.whole(1, 6),
    restart,
    resources: { cpus: 0.5, mem: 16 },
    labels,
    ...(name === 'db' ? { unreachable: 'wait' as const } : {}),
    ...(name === 'sweep' ? { unreachable: 'replace' as const } : {}),
    ...(name === 'report' ? { after: { sweep: random.pick(['succeeded', 'failed', 'ended'] as const) } } : {}),
  };
}

function randomCall(random: Random): JobCall {
  const name = random.pick(NAMES);
  const type = random.pick(['CREATE', 'APPLY', 'APPLY', 'SCALE', 'STOP', 'RESTART', 'RETRY', 'ROLLBACK'] as const);
  if (type === 'CREATE' || type === 'APPLY') return { type, spec: randomSpec(random) };
  return type === 'SCALE' ? { type, name, count: random.whole(0, 7) } : { type, name };
}

class Play {
  readonly world: World = createWorld();
  readonly random: Random;
  readonly network: Network;
  readonly cluster: Cluster;
  failure: string | null = null;
  readonly launched = new Set<string>();
  private readonly calls = new Map<number, JobCall>();

  constructor(
    seed: number,
    private readonly options: JobPlayOptions,
  ) {
    this.random = createRandom(seed);
    const network = this.random.split('network');
    this.network = new Network({
      world: this.world,
      delayMs: (from, to) => (from === to ? 0 : network.whole(0, 3)),
      timeoutMs: () => network.whole(1000, 20_000),
      deliveredOnBreak: (count) => network.whole(0, count),
      watch: {
        delivered: (from, to, message) => {
          if (['PING', 'PONG', 'HEARTBEAT'].includes(message.type)) return;
          options.log?.(`${this.at()} ${from.name} -> ${to.name} ${JSON.stringify(message).slice(0, 400)}`);
        },
      },
    });
    this.cluster = new Cluster({
      world: this.world,
      network: this.network,
      engine: options.engine,
      seed,
      master: { agentPingTimeoutMs: 2000, maxAgentPingTimeouts: 3, agentReregisterTimeoutMs: 30_000 },
      masters: this.random.whole(1, 3),
      sessionMs: 4000,
      restartMs: 1000,
      storeMs: () => network.whole(0, 30),
      syncMs: () => network.whole(0, 10),
      detectMs: () => network.whole(0, 300),
      writeFate: () => network.pick(['lost', 'made', 'torn'] as const),
      survivesCrash: () => network.chance(0.5),
      executorFate: () => ({ startMs: 10, bootMs: 20, outcome: network.chance(0.03) ? 'dies-at-boot' : 'runs' }),
      jobAnswered: ({ request, status, message }) => {
        options.log?.(`${this.at()} answer ${request}: ${status} ${message}`);
        this.answered(request, status);
      },
      observe: () => this.check(),
      ...(options.log === undefined
        ? {}
        : { log: (name, level, text, fields) => level !== 'debug' &&
          options.log!(`${this.at()} ${name} ${level}: ${text} ${JSON.stringify(fields ?? {})}`) }),
      defect: (name, error) => this.fail(`${name} threw ${error instanceof Error ? error.stack : String(error)}`),
    });
  }

  at(): string {
    return ((this.world.nowMs - this.world.startMs) / 1000).toFixed(3);
  }

  fail(what: string): void {
    this.failure ??= `at ${this.at()}: ${what}`;
  }

  run(): JobPlay {
    const { world, cluster, random } = this;
    const agents = random.whole(2, 4);
    for (let n = 1; n <= agents; n++) cluster.addAgent(`a${n}`, 'cpus:8;mem:4096');
    for (let n = random.whole(3, 12); n > 0; n--) this.later(random.whole(100, CHAOS_MS), () => this.call());
    for (let n = random.whole(0, 10); n > 0; n--) this.later(random.whole(100, CHAOS_MS), () => this.injectFault());
    this.runUntil(world.startMs + CHAOS_MS);
    this.settle();
    return { failure: this.failure, tasks: this.launched.size, masters: cluster.masters.starts };
  }

  private call(): void {
    const call = randomCall(this.random);
    const request = this.cluster.callJobs(call);
    this.options.log?.(`${this.at()} call ${request} ${JSON.stringify(call)}`);
    this.calls.set(request, call);
  }

  /** What was answered must be in the registry. */
  private answered(request: number, status: number): void {
    const call = this.calls.get(request);
    if (call === undefined || status !== 200) return;
    const name = 'spec' in call ? call.spec.name : call.name;
    const entry = this.cluster.masters.disk.view.jobs.jobs.get(name);
    if (entry === undefined) this.fail(`${call.type} of ${name} was answered, but the registry does not have it`);
  }

  private injectFault(): void {
    const { random, cluster, network } = this;
    const agent = random.pick([...cluster.agents.keys()]);
    const forMs = random.pick([random.whole(0, 3000), random.whole(0, 40_000)]);
    const fault = random.pick([
      'master', 'master', 'freeze-master', 'agent', 'disk', 'reboot', 'wipe', 'cut', 'break', 'executor', 'freeze',
    ] as const);
    this.options.log?.(`${this.at()} fault ${fault} ${agent} ${forMs}`);
    switch (fault) {
      case 'master': {
        const { name } = cluster.master;
        cluster.masters.crash(name);
        this.later(forMs, () => cluster.masters.start(name));
        break;
      }
      case 'freeze-master':
        cluster.masters.freeze(cluster.master.name, forMs);
        break;
      case 'agent':
      case 'disk':
      case 'reboot':
      case 'wipe':
        cluster.crashAgent(agent);
        this.later(forMs, () => {
          if (cluster.agents.get(agent)!.process.alive) return;
          cluster.restartAgent(agent, fault === 'wipe' ? 'nothing' : fault === 'reboot' ? 'reboot' : 'disk');
        });
        break;
      case 'cut':
        network.cut('master', agent);
        this.later(forMs, () => network.heal('master', agent));
        break;
      case 'break': {
        const links = network.openLinks();
        if (links.length > 0) network.break(random.pick(links));
        break;
      }
      case 'executor': {
        const executors = [...cluster.executors.values()];
        if (executors.length > 0) cluster.killExecutor(random.pick(executors), 9);
        break;
      }
      case 'freeze':
        cluster.agents.get(agent)!.process.freeze(forMs);
        break;
    }
  }

  /** Tasks that really run, by job and index. */
  private running(): Map<string, { readonly taskId: string; readonly agentId: AgentId }[]> {
    const found = new Map<string, { taskId: string; agentId: AgentId }[]>();
    for (const { process, ended } of this.cluster.executors.values()) {
      if (ended || process?.alive !== true) continue;
      for (const [taskId, { info, state }] of process.state.tasks) {
        if (isTerminal(state)) continue;
        this.launched.add(taskId);
        found.set(info.name, [...(found.get(info.name) ?? []), { taskId, agentId: info.agentId }]);
      }
    }
    return found;
  }

  /** An index runs twice only if one of the agents was unreachable, and never with `unreachable: wait`. */
  private check(): void {
    if (this.failure !== null) return;
    const lost = new Set<AgentId>();
    for (const operation of this.cluster.masters.disk.written) {
      if (operation.type === 'MARK_AGENT_UNREACHABLE') lost.add(operation.agentId);
    }
    for (const [name, tasks] of this.running()) {
      if (tasks.length < 2) continue;
      const isExcused = !name.startsWith('db.') && tasks.some(({ agentId }) => lost.has(agentId));
      const where = tasks.map(({ taskId, agentId }) => `${taskId} on ${agentId}`).join();
      if (!isExcused) this.fail(`${name} runs as ${where}`);
    }
  }

  /** Ends all faults and waits until everything runs as wanted. */
  private settle(): void {
    const { cluster, network, world } = this;
    if (this.failure !== null) return;
    this.options.log?.(`${this.at()} settle`);
    network.healAll();
    for (const { name, process } of cluster.agents.values()) {
      process.freeze(0);
      if (!process.alive) cluster.restartAgent(name, 'disk');
    }
    cluster.masters.restore();
    const limitMs = world.nowMs + QUIET_MS;
    let left = ['nothing was checked'];
    while (this.failure === null && left.length > 0 && world.nowMs < limitMs) {
      this.runUntil(world.nowMs + 20_000);
      this.markGone();
      left = this.differences();
    }
    if (left.length > 0) this.fail(`did not settle: ${left.slice(0, 5).join('; ')}`);
  }

  /** An operator marks agents gone that will not return. */
  private markGone(): void {
    const { cluster } = this;
    const present = new Set([...cluster.agents.values()].map(({ process }) => process.state.info.id));
    for (const agentId of cluster.master.state.unreachableAgents.keys()) {
      if (!present.has(agentId)) cluster.operate({ type: 'MARK_AGENT_GONE', agentId });
    }
  }

  private differences(): string[] {
    const { cluster } = this;
    const { jobs } = cluster;
    if (jobs?.alive !== true || !cluster.masters.isOneLeading) return ['no leader'];
    const left: string[] = [];
    const running = this.running();
    for (const [name, job] of jobs.state.jobs) {
      const { spec, stopped } = job.stored;
      const isSteady = spec.labels?.['end'] === 'stay';
      if (isService(spec) && stopped !== true) {
        if (isSteady && job.counts.running !== countOf(spec)) left.push(`${name}: ${JSON.stringify(job.counts)}`);
        if (jobs.state.updating.has(job) && isSteady) left.push(`${name} is updating`);
        if (!isSteady) for (let index = 0; index < countOf(spec); index++) running.delete(`${name}.${index}`);
        if (!isSteady) for (let index = 0; index < 3; index++) running.delete(`${name}.${countOf(spec) + index}`);
        if (isSteady) for (let index = 0; index < countOf(spec); index++) {
          if (running.get(`${name}.${index}`)?.length !== 1) left.push(`${name}.${index} does not run once`);
          running.delete(`${name}.${index}`);
        }
      } else if (!isOver(job) && (!job.isHeld || obstacleFor(jobs.state, job) === null)) {
        left.push(`${name}: ${JSON.stringify(job.counts)}`);
      }
    }
    for (const [name] of running) left.push(`${name} still runs`);
    return left;
  }

  private runUntil(atMs: number): void {
    const { world } = this;
    while (this.failure === null && world.nextMs() <= atMs) {
      world.step();
      if (world.steps > STEP_LIMIT) this.fail('endless loop');
    }
    if (this.failure === null) world.runUntil(atMs);
  }

  private later(ms: number, happen: () => void): void {
    this.world.schedule(this.world.nowMs + ms, happen);
  }
}

export function playJobs(seed: number, options: JobPlayOptions): JobPlay {
  return new Play(seed, options).run();
}

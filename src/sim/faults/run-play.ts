/**
 * Runs a play and checks the invariants: those of the master's state after every event, those of frameworks and agents
 * continuously, and at the end that all work has finished. The first violation ends the run.
 */
import type { EngineFactory } from '../../allocator/engine/engine.js';
import { stackText } from '../../base/errors.js';
import type { MasterEffect, MasterEvent, OperatorCall } from '../../master/core/events.js';
import type { MasterState } from '../../master/core/state.js';
import type { TaskState } from '../../protocol/messages/task.js';
import { createDigest, digestOf } from '../../platform/runner/journal-digest.js';
import type { EventSink } from '../../platform/runner/runner.js';
import type { ExecutorFate } from '../cluster/cluster-options.js';
import { Cluster } from '../cluster/cluster.js';
import type { Restart } from '../cluster/hosts.js';
import { createRandom, type Random } from '../../base/random.js';
import { checkAgents, checkFrameworks, checkMaster, pendingWork } from './invariants.js';
import { Network, type NetworkWatch } from '../cluster/network.js';
import { missingOnDisk, operatorCall } from './operator-play.js';
import type { Fault, FaultType, Play } from './play.js';
import { PreemptionChecks } from './preemption-invariants.js';
import type { RegistryDisk } from '../cluster/registry-disk.js';
import { checkAdmissions, checkRegistry } from './registry-invariants.js';
import { snapshotMaster } from '../replay/replay-cores.js';
import { createWorld, type World } from '../cluster/world.js';

export interface RunOptions {
  readonly engine: EngineFactory;
  readonly journal?: EventSink<MasterEvent>;
  readonly disk?: RegistryDisk;
  readonly watch?: NetworkWatch;
  readonly log?: (line: string) => void;
}

export interface RunResult {
  /** The violation; null if there was none. */
  readonly failure: string | null;
  readonly events: number;
  readonly tasks: number;
  /** Number of tasks by final state. */
  readonly ends: Readonly<Partial<Record<TaskState, number>>>;
  /** Number of tasks that were preempted. */
  readonly preempted: number;
  readonly virtualMs: number;
  /** Digests of all effects of the first master, and of its final state. */
  readonly masterDigests: { readonly effects: string; readonly state: string };
  /** Digest of all of the above. */
  readonly digest: string;
}

/** All work must finish within this time after the last fault. */
const QUIET_LIMIT_MS = 45 * 60_000;
const QUIET_STEP_MS = 5_000;

/** A run with more events than this is an endless loop. */
const EVENT_LIMIT = 200_000;

export function runPlay(play: Play, options: RunOptions): RunResult {
  return new PlayRun(play, options).run();
}

class PlayRun {
  private readonly world: World;
  private readonly network: Network;
  private readonly cluster: Cluster;
  private readonly random: Random;
  private readonly log: (line: string) => void;
  private readonly digest = createDigest();
  private readonly preemptions = new WeakMap<MasterState, PreemptionChecks>();
  private failure: string | null = null;
  private events = 0;
  private isWindingDown = false;
  /** Operator calls by request, with the number of registry operations before each. */
  private readonly operatorCalls = new Map<number, { readonly call: OperatorCall; readonly written: number }>();

  constructor(
    private readonly play: Play,
    options: RunOptions,
  ) {
    this.world = createWorld();
    this.random = createRandom(play.seed).split('play');
    this.log = options.log ?? (() => undefined);
    const network = this.random.split('network');
    this.network = new Network({
      world: this.world,
      delayMs: (from, to) => this.delayMs(network, from, to),
      timeoutMs: () => network.whole(1000, 20_000),
      deliveredOnBreak: (count) => network.whole(0, count),
      ...(options.watch === undefined ? {} : { watch: options.watch }),
    });
    const fates = this.random.split('fates');
    this.cluster = new Cluster({
      world: this.world,
      network: this.network,
      engine: options.engine,
      seed: play.seed,
      master: play.master,
      agent: play.agent,
      masters: play.masters,
      disk: options.disk,
      sessionMs: play.sessionMs,
      restartMs: 1000,
      storeMs: () => network.whole(0, play.storeMs),
      syncMs: () => network.whole(0, 10),
      detectMs: () => network.whole(0, 300),
      writeFate: () => network.pick(['lost', 'made', 'torn'] as const),
      survivesCrash: () => network.chance(0.5),
      answered: (request, status) => {
        this.answered(request, status);
      },
      elected: (address) => {
        this.log(address === null ? 'no leader' : `${address} leads`);
      },
      masterEnded: (name, reason) => {
        this.log(`${name} exits: ${reason}`);
      },
      executorFate: () => randomFate(fates),
      defect: (name, error, event) => {
        this.fail(`${name} threw ${stackText(error)}`, event);
      },
      observe: (owner, event, effects) => {
        this.observe(owner, event, effects);
      },
      journal: options.journal,
    });
  }

  run(): RunResult {
    const { play, world, cluster } = this;
    const startMs = world.nowMs;
    for (const agent of play.agents) this.at(agent.atMs, () => void cluster.addAgent(agent.name, agent.resources));
    for (const framework of play.frameworks) this.at(framework.atMs, () => void cluster.addFramework(framework));
    for (const fault of play.faults) {
      this.at(fault.atMs, () => {
        this.log(`${fault.type} for ${fault.forMs}`);
        this.faults[fault.type](fault);
      });
    }
    this.runUntil(startMs + Math.max(play.chaosMs, 6000));
    this.waitUntilQuiet();
    const first = digestOf(snapshotMaster(cluster.masters.first.state));
    const masterDigests = { effects: this.digest.end(), state: first };
    const books = [...cluster.frameworks.values()].flatMap(({ state }) => [...state.tasks.values()]);
    const ends: Partial<Record<TaskState, number>> = {};
    for (const { state } of books) ends[state] = (ends[state] ?? 0) + 1;
    return {
      failure: this.failure,
      events: this.events,
      tasks: books.length,
      ends,
      preempted: books.filter(({ end }) => end?.reason === 'REASON_CONTAINER_PREEMPTED').length,
      virtualMs: world.nowMs - startMs,
      masterDigests,
      digest: digestOf([masterDigests, digestOf(snapshotMaster(cluster.master.state)), this.events, ends]),
    };
  }

  /** Ends all faults and waits until the cluster is quiet. */
  private waitUntilQuiet(): void {
    const { cluster, network, world } = this;
    if (this.failure !== null) return;
    this.isWindingDown = true;
    network.healAll();
    for (const { name, process } of cluster.agents.values()) {
      process.freeze(0);
      if (!process.alive) cluster.restartAgent(name, name < 'a3' ? 'disk' : 'nothing');
    }
    cluster.masters.restore();
    for (const [name, process] of [...cluster.frameworks]) {
      process.freeze(0);
      const current = process.alive ? process : cluster.failOverFramework(name);
      current.push({ type: 'WindDownRequested', at: current.now() });
    }
    const limitMs = world.nowMs + QUIET_LIMIT_MS;
    let left = pendingWork(cluster);
    while (this.failure === null && left.length > 0 && world.nowMs < limitMs) {
      this.runUntil(world.nowMs + QUIET_STEP_MS);
      left = pendingWork(cluster);
    }
    if (left.length > 0) this.fail(`did not settle: ${left.slice(0, 5).join('; ')}`);
  }

  private runUntil(atMs: number): void {
    const { world } = this;
    while (this.failure === null && world.nextMs() <= atMs) world.step();
    if (this.failure === null) world.runUntil(atMs);
  }

  private observe(owner: string, event: unknown, effects: readonly unknown[]): void {
    if (this.failure !== null) return;
    this.events++;
    if (this.events > EVENT_LIMIT) this.fail(`more than ${EVENT_LIMIT} events`, event);
    const faults: string[] = [];
    const { masters } = this.cluster;
    const node = masters.nodes.get(owner);
    if (node !== undefined) {
      const { process } = node.run;
      if (process === masters.first) for (const effect of effects) this.digest.add(effect);
      faults.push(...checkMaster(process.state), ...this.checkPreemption(process.state, effects));
      if (masters.isLeading(owner)) {
        faults.push(...checkRegistry(process.state, masters.disk.view));
        faults.push(...checkAdmissions(effects as readonly { type: string }[], () => masters.disk.view));
      }
    } else {
      faults.push(...checkFrameworks(this.cluster));
    }
    if (this.events % 64 === 0) faults.push(...checkAgents(this.cluster));
    if (faults.length > 0) this.fail(faults.slice(0, 3).join('; '), event, owner);
  }

  private checkPreemption(state: MasterState, effects: readonly unknown[]): string[] {
    if (!this.preemptions.has(state)) this.preemptions.set(state, new PreemptionChecks());
    return this.preemptions.get(state)!.check(state, effects as readonly MasterEffect[]);
  }

  private fail(what: string, event?: unknown, owner = ''): void {
    const afterMs = this.world.nowMs - this.world.startMs;
    const where = event === undefined ? '' : ` after ${owner} ${printEvent(event)}`;
    this.failure ??= `at ${afterMs} ms${where}: ${what}`;
  }

  /** The result of an acknowledged operator call must be in the registry. */
  private answered(request: number, status: number): void {
    const operatorCalls = this.operatorCalls.get(request);
    if (operatorCalls === undefined || status !== 200) return;
    const { call } = operatorCalls;
    const { disk } = this.cluster.masters;
    const missing = missingOnDisk(call, disk.view, disk.written.slice(operatorCalls.written));
    if (missing !== null) this.fail(`an operator call succeeded although ${missing}`, call);
  }

  private operate(call: OperatorCall): void {
    const written = this.cluster.masters.disk.written.length;
    this.operatorCalls.set(this.cluster.operate(call), { call, written });
  }

  private at(afterMs: number, happen: () => void): void {
    this.world.schedule(this.world.startMs + afterMs, happen);
  }

  private delayMs(random: Random, from: string, to: string): number {
    const { slowMs } = this.play;
    if (from === to) return random.whole(0, 1);
    return slowMs > 0 && random.chance(0.1) ? random.whole(0, slowMs) : random.whole(0, 3);
  }

  private restartAgent(target: number, forMs: number, how: Restart): void {
    const node = pick([...this.cluster.agents.values()], target);
    if (node === undefined) return;
    this.cluster.crashAgent(node.name);
    this.world.after(forMs, () => {
      if (!node.process.alive) this.cluster.restartAgent(node.name, how);
    });
  }

  /** `first`: the successor starts while the framework still runs. */
  private replaceFramework(target: number, forMs: number, first: boolean): void {
    const name = pick([...this.cluster.frameworks.keys()], target);
    const before = name === undefined ? undefined : this.cluster.frameworks.get(name);
    if (name === undefined || before === undefined || before.state.gone) return;
    if (!first) before.crash();
    this.world.after(forMs, () => {
      if (this.isWindingDown || this.cluster.frameworks.get(name) !== before || before.state.gone) return;
      this.cluster.failOverFramework(name);
      before.crash();
    });
  }

  /** What each type of fault does. */
  private readonly faults: Readonly<Record<FaultType, (fault: Pick<Fault, 'target' | 'forMs'>) => void>> = {
    'cut-host': ({ target, forMs }) => {
      const hosts = [...this.cluster.agents.keys(), ...this.cluster.frameworks.keys()];
      const host = pick(hosts, target);
      if (host === undefined) return;
      this.network.cut('master', host);
      this.world.after(forMs, () => {
        this.network.heal('master', host);
      });
    },
    'break-link': ({ target }) => {
      const end = pick(this.network.openLinks(), target);
      if (end !== undefined) this.network.break(end);
    },
    'crash-agent': ({ target, forMs }) => this.restartAgent(target, forMs, 'nothing'),
    'restart-agent': ({ target, forMs }) => this.restartAgent(target, forMs >> 3, 'disk'),
    'reboot-agent': ({ target, forMs }) => this.restartAgent(target, forMs, 'reboot'),
    'crash-framework': ({ target, forMs }) => this.replaceFramework(target, forMs, false),
    'fail-over': ({ target, forMs }) => this.replaceFramework(target, forMs, true),
    'crash-master': ({ target, forMs }) => {
      const { masters } = this.cluster;
      // Mostly the leader.
      const name = target % 3 === 0 ? pick([...masters.nodes.keys()], target) : this.cluster.master.name;
      if (name === undefined) return;
      masters.crash(name);
      this.world.after(forMs, () => {
        masters.start(name);
      });
    },
    'freeze-master': ({ forMs }) => {
      this.cluster.masters.freeze(this.cluster.master.name, forMs);
    },
    'cut-master': ({ forMs }) => {
      this.cluster.masters.cutFromElection(this.cluster.master.name, forMs);
    },
    operate: ({ target }) => {
      const ids = [...this.cluster.agents.values()].flatMap(({ process }) => process.state.info.id ?? []);
      const call = operatorCall(target, pick(ids, target >> 4));
      if (call !== null) this.operate(call);
    },
    /** The agent shuts down for good; another one starts on its machine. */
    'unregister-agent': ({ target, forMs }) => {
      const node = pick([...this.cluster.agents.values()], target);
      if (node?.process.alive !== true) return;
      const { process } = node;
      process.push({ type: 'ShutdownRequested', at: process.now(), unregister: true });
      this.world.after(forMs, () => {
        if (!node.process.alive) this.cluster.restartAgent(node.name, 'disk');
      });
    },
    /** An operator drains the agent to mark it gone. Odd targets unregister during that. */
    'retire-agent': ({ target, forMs }) => {
      const agentId = pick([...this.cluster.agents.values()], target)?.process.state.info.id;
      if (agentId === undefined) return;
      this.operate({ type: 'DRAIN_AGENT', agentId, maxGracePeriodMs: forMs >> 2, markGone: true });
      if (target % 2 === 0) return;
      this.world.after(forMs >> 2, () => {
        this.faults['unregister-agent']({ target, forMs });
      });
    },
    freeze: ({ target, forMs }) => {
      const { agents, frameworks } = this.cluster;
      const agentProcesses = [...agents.values()].map((node) => node.process);
      pick([...agentProcesses, ...frameworks.values()], target)?.freeze(forMs);
    },
    'kill-executor': ({ target }) => {
      const node = pick([...this.cluster.executors.values()], target);
      if (node !== undefined) this.cluster.killExecutor(node, 9);
    },
    'hang-executor': ({ target }) => {
      const process = pick([...this.cluster.executors.values()], target)?.process;
      if (process?.alive === true) process.push({ type: 'HangRequested', at: process.now() });
    },
    'tear-down': ({ target }) => {
      const process = pick([...this.cluster.frameworks.values()], target);
      if (process?.alive !== true) return;
      process.push({ type: 'CallRequested', at: process.now(), call: { type: 'TEARDOWN' } });
    },
  };
}

function pick<T>(items: readonly T[], target: number): T | undefined {
  return items[target % Math.max(1, items.length)];
}

function randomFate(random: Random): ExecutorFate {
  const startMs = random.whole(0, 200);
  const bootMs = random.chance(0.1) ? random.whole(0, 20_000) : random.whole(10, 500);
  const failures = ['cannot-start', 'dies-at-boot', 'never-subscribes'] as const;
  const outcome = random.chance(0.9) ? 'runs' : random.pick(failures);
  return { startMs, bootMs, outcome };
}

function printEvent(event: unknown): string {
  const plain = (_: string, value: unknown): unknown =>
    value instanceof Uint8Array ? `<${value.length} bytes>` : value;
  const text = JSON.stringify(event, plain);
  return text.length > 400 ? `${text.slice(0, 400)}…` : text;
}

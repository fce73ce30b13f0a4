/**
 * The masters of a simulated cluster: one leader and standbys. A crashed master is restarted with a new id, as by a
 * supervisor, and recovers from the registry only. A master that is frozen beyond its session timeout is replaced.
 * After it resumes it acts as leader until it detects the new one or the registry rejects its writes; then it exits. A
 * single master has no session and always leads.
 */
import type { MasterConfig } from '../../master/core/config.js';
import type { MasterEffect, MasterEvent } from '../../master/core/events.js';
import { reduceMaster } from '../../master/core/reduce.js';
import { createMaster } from '../../master/core/create-master.js';
import type { MasterState } from '../../master/core/state.js';
import { type Candidate, Election } from './election.js';
import { type Process, type ProcessOptions, startProcess } from './process.js';
import { DiskRegistrar, type RegistryDisk, type WriteFate } from './registry-disk.js';
import type { World } from './world.js';

export type MasterProcess = Process<MasterState, MasterEvent>;

type Common = Omit<
  ProcessOptions<MasterState, MasterEvent, MasterEffect>,
  'core' | 'state' | 'perform' | 'journal'
>;

export interface MastersOptions {
  readonly count: number;
  readonly disk: RegistryDisk;
  readonly world: World;
  /** Session timeout of the leader, with several masters. */
  readonly sessionMs: number;
  /** Restart delay of a master that has exited; null: it stays down. */
  readonly restartMs: number | null;
  readonly storeMs: () => number;
  /** Time until all processes detect a new leader. */
  readonly detectMs: () => number;
  readonly writeFate: () => WriteFate;
  readonly config: (masterId: string) => MasterConfig;
  readonly common: (name: string) => Common;
  readonly journal?: ProcessOptions<MasterState, MasterEvent, MasterEffect>['journal'];
  /** Makes the process reachable at its address. */
  readonly listen: (address: string, process: MasterProcess) => void;
  /** The leader has changed; called immediately. */
  readonly changed: (address: string | null) => void;
  readonly answer: (effect: Extract<MasterEffect, { type: 'AnswerOperator' }>) => void;
  readonly ended?: (name: string, reason: string) => void;
  /** Starts what runs in the process of a leading master, once it has read the registry. */
  readonly recovered?: (name: string, address: string, registrar: DiskRegistrar, state: MasterState) => Companion;
}

/** It is killed and frozen with its master. */
type Companion = Pick<Process<unknown, never>, 'crash' | 'freeze'>;

/** One process of a master. */
interface Run {
  readonly process: MasterProcess;
  readonly candidate: Candidate;
  registrar: DiskRegistrar | null;
  /** Its session has expired, but it has not noticed yet. */
  isExpired: boolean;
  companion: Companion | null;
}

interface MasterNode {
  readonly name: string;
  readonly address: string;
  run: Run;
}

export class Masters {
  readonly nodes = new Map<string, MasterNode>();
  readonly disk: RegistryDisk;
  readonly election: Election;
  /** Number of processes started so far. */
  starts = 0;
  private readonly options: MastersOptions;
  private last: MasterNode | null = null;
  private firstProcess: MasterProcess | null = null;

  constructor(options: MastersOptions) {
    this.options = options;
    this.disk = options.disk;
    this.election = new Election((leader) => {
      options.changed(leader?.address ?? null);
    });
    for (let n = 1; n <= options.count; n++) this.add(n === 1 ? 'master' : `master${n}`);
  }

  /** The leading process, or the last one that led. */
  get leading(): MasterProcess {
    const { leader } = this.election;
    if (leader !== null) this.last = this.byAddress(leader.address) ?? this.last;
    return this.last!.run.process;
  }

  /** The first process started. */
  get first(): MasterProcess {
    return this.firstProcess!;
  }

  get isOneLeading(): boolean {
    const { leader } = this.election;
    const node = leader === null ? undefined : this.byAddress(leader.address);
    return node?.run.process.alive === true && node.run.process.state.isRecovered && !node.run.isExpired;
  }

  /** Whether the process of this name is the actual leader, so that its state must match the registry. */
  isLeading(name: string): boolean {
    const node = this.nodes.get(name);
    return node !== undefined && !node.run.isExpired && node.run.candidate === this.election.leader;
  }

  has(name: string): boolean {
    return this.nodes.has(name);
  }

  /** Kills the process. */
  crash(name: string): void {
    const { run } = this.nodes.get(name)!;
    if (!run.process.alive) return;
    run.process.crash();
    run.companion?.crash();
    run.registrar?.end(this.options.writeFate());
    const { count, sessionMs } = this.options;
    if (count === 1 || run.isExpired) this.election.withdraw(run.candidate);
    else this.later(sessionMs, () => void this.election.withdraw(run.candidate));
  }

  /** Starts a master that is down. */
  start(name: string): void {
    const node = this.nodes.get(name)!;
    if (node.run.process.alive) return;
    node.run = this.newRun(name, node.address);
    this.contend(node);
  }

  /** Freezes the process; a long freeze expires its session. */
  freeze(name: string, ms: number): void {
    const { run } = this.nodes.get(name)!;
    run.process.freeze(ms);
    run.companion?.freeze(ms);
    const { count, sessionMs } = this.options;
    if (count === 1 || ms <= sessionMs || !run.process.alive) return;
    this.later(sessionMs, () => {
      this.expire(name, run, ms - sessionMs);
    });
  }

  /** Disconnects a master from the election only. */
  cutFromElection(name: string, ms: number): void {
    const { run } = this.nodes.get(name)!;
    const { count, sessionMs } = this.options;
    if (count === 1 || ms <= sessionMs || !run.process.alive) return;
    this.later(sessionMs, () => {
      this.expire(name, run, 0);
    });
  }

  /** Ends all faults of masters. */
  restore(): void {
    for (const { name, run } of [...this.nodes.values()]) {
      run.process.freeze(0);
      run.companion?.freeze(0);
      if (run.isExpired && run.process.alive) this.crash(name);
      if (!run.process.alive) this.start(name);
    }
  }

  private expire(name: string, run: Run, noticedMs: number): void {
    if (!run.process.alive || this.nodes.get(name)!.run !== run) return;
    run.isExpired = true;
    this.election.withdraw(run.candidate);
    this.later(noticedMs + this.options.detectMs(), () => {
      this.endRun(name, run, 'lost leadership');
    });
  }

  /** The process exits, and its supervisor restarts it. */
  private endRun(name: string, run: Run, reason: string): void {
    if (!run.process.alive || this.nodes.get(name)!.run !== run) return;
    const { ended, restartMs } = this.options;
    ended?.(name, reason);
    this.crash(name);
    if (restartMs !== null) this.later(restartMs, () => void this.start(name));
  }

  private add(name: string): void {
    const address = `${name}:5050`;
    const node: MasterNode = { name, address, run: this.newRun(name, address) };
    this.nodes.set(name, node);
    this.last ??= node;
    this.firstProcess ??= node.run.process;
    this.contend(node);
  }

  private newRun(name: string, address: string): Run {
    const { options } = this;
    const id = this.starts++ === 0 ? 'M' : `M${this.starts}`;
    const { journal } = options;
    const process: MasterProcess = startProcess<MasterState, MasterEvent, MasterEffect>({
      ...options.common(name),
      core: { reduce: reduceMaster },
      state: createMaster(options.config(id)),
      ...(journal === undefined || this.starts > 1 ? {} : { journal }),
      perform: (effect) => {
        this.perform(name, run, effect);
      },
    });
    const candidate: Candidate = {
      address,
      elected: () => {
        this.elected(name, run);
      },
    };
    const run: Run = { process, candidate, registrar: null, isExpired: false, companion: null };
    options.listen(address, process);
    return run;
  }

  /** Joins the election after detection; the very first master immediately. */
  private contend(node: MasterNode): void {
    const { run } = node;
    if (this.starts === 1) this.election.contend(run.candidate);
    else {
      this.later(this.options.detectMs(), () => {
        if (run.process.alive) this.election.contend(run.candidate);
      });
    }
  }

  private elected(name: string, run: Run): void {
    const read = (): void => {
      if (!run.process.alive || run.isExpired) return;
      const registrar = new DiskRegistrar({
        disk: this.disk,
        soon: (callback) => {
          this.later(0, callback);
        },
        later: (callback) => {
          this.later(this.options.storeMs(), callback);
        },
        onConflict: () => {
          this.endRun(name, run, 'another master has written to the registry');
        },
      });
      run.registrar = registrar;
      run.process.push({ type: 'RegistryRecovered', at: run.process.now(), registry: registrar.snapshot });
      run.companion = this.options.recovered?.(name, run.candidate.address, registrar, run.process.state) ?? null;
    };
    if (this.starts === 1) read();
    else this.later(this.options.storeMs(), read);
  }

  private perform(name: string, run: Run, effect: MasterEffect): void {
    if (effect.type === 'StoreRegistry') {
      const { store } = effect;
      run.registrar!.store(effect.operations, (ok) => {
        run.process.push({ type: 'RegistryStored', at: run.process.now(), store, ok });
      });
    } else if (effect.type === 'AnswerOperator') this.options.answer(effect);
    else if (effect.type === 'Exit') this.endRun(name, run, effect.reason);
  }

  private byAddress(address: string): MasterNode | undefined {
    return [...this.nodes.values()].find((node) => node.address === address);
  }

  private later(ms: number, happen: () => void): void {
    const { world } = this.options;
    world.schedule(world.nowMs + ms, happen);
  }
}

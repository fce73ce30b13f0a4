/**
 * A simulated cluster whose masters run jobs, for this benchmark and for tests. The job controller is a process of its
 * own on the master's host, which ends with the master. Both write to the registry in order.
 */
import { AGENT_POLL_MS, watchAgents } from '../../../src/jobs/core/agent-watch.js';
import type { ControllerEffect, ControllerEvent, JobCall, WebhookResult } from '../../../src/jobs/core/events.js';
import { createController } from '../../../src/jobs/core/create.js';
import { addNote } from '../../../src/jobs/core/restore/evidence.js';
import { watchVolumes } from '../../../src/jobs/core/volumes/named-volumes.js';
import { JOBS_REMOTE } from '../../../src/protocol/job-identity.js';
import { reduceController } from '../../../src/jobs/core/reduce.js';
import { createFindings, type Findings } from '../../../src/jobs/core/restore/findings.js';
import { type PresentJobs, RollbackWatch } from '../../../src/jobs/core/restore/rollback.js';
import type { ControllerState } from '../../../src/jobs/core/state.js';
import { nameSalt } from '../../../src/base/mix32.js';
import type { MasterState } from '../../../src/master/core/state.js';
import type { StoredNotification, StoredRestore } from '../../../src/protocol/stored/jobs.js';
import { restoreRegistry } from '../../../src/protocol/stored/registry-snapshot.js';
import type { JobNote } from '../../../src/protocol/stored/job-runs.js';
import { timeZones } from '../../../src/platform/runner/time-zones.js';
import { type ClusterOptions, processOptions } from '../../../src/sim/cluster/cluster-options.js';
import { Cluster } from '../../../src/sim/cluster/cluster.js';
import type { Network } from '../../../src/sim/cluster/network.js';
import { type Process, startProcess } from '../../../src/sim/cluster/process.js';
import type { DiskRegistrar } from '../../../src/sim/cluster/registry-disk.js';

export type ControllerProcess = Process<ControllerState, ControllerEvent>;
export type JobAnswer = Extract<ControllerEffect, { type: 'AnswerJobCall' }>;

/** The server of all webhooks. */
export type Webhook = (notification: StoredNotification) => WebhookResult;

export interface JobClusterOptions extends ClusterOptions {
  /** Called with the answers to `callJobs`. */
  readonly jobAnswered: (answer: JobAnswer) => void;
  /** Gets the notifications of jobs; default: they are delivered. */
  readonly webhook?: Webhook;
  /** Collects the notes for the history, and has them after a restore; default: there is no history. */
  readonly notes?: JobNote[];
}

export class JobCluster extends Cluster {
  private readonly last: { controller: ControllerProcess | null };

  constructor(options: JobClusterOptions) {
    const last: JobCluster['last'] = { controller: null };
    super({ ...options, recovered: (...leader) => (last.controller = startJobController(options, ...leader)) });
    this.last = last;
  }

  /** The job controller of the last master that has led. */
  get jobs(): ControllerProcess | null {
    return this.last.controller;
  }

  /** Sends the call of a user to the leading master; returns the number of the request. */
  callJobs(call: JobCall): number {
    const { jobs } = this;
    jobs?.push({ type: 'JobCalled', at: jobs.now(), request: ++this.requests, call });
    return this.requests;
  }
}

function startJobController(
  options: JobClusterOptions,
  name: string,
  master: string,
  registrar: DiskRegistrar,
  masterState: MasterState,
): ControllerProcess {
  const { network, jobAnswered: answered, webhook = () => ({ outcome: 'delivered' }) } = options;
  const common = processOptions(options, `${name}/jobs`, name);
  const registry = restoreRegistry(registrar.snapshot);
  const { jobs } = registry;
  const { nowMs } = common.world;
  const seed = nameSalt(`${common.name} ${nowMs}`);
  const present: PresentJobs = {
    find: (job) => process.state.jobs.get(job),
    lastNumber: () => process.state.numbering.last,
    leaderships: () => process.state.numbering.leaderships,
  };
  let findings = createFindings(jobs, present);
  const restoreOf = ({ restoredMs, generation }: Findings): StoredRestore => ({ atMs: restoredMs, generation });
  let isUnsettled = false;
  const beginCatchUp = (): void => {
    isUnsettled = true;
    for (const note of options.notes ?? []) addNote(findings!, note);
  };
  if (findings?.isSettled === false) beginCatchUp();

  const rollback: RollbackWatch = new RollbackWatch(masterState, registry, findings, present);
  const listAgents = watchAgents(masterState, () => findings);
  const reportAgents = (isForced: boolean): void => {
    if (rollback.check() !== findings) {
      findings = rollback.check();
      registrar.store([{ type: 'SET_JOB_RESTORE', restore: restoreOf(findings!) }], () => undefined);
      beginCatchUp();
    }

    const list = listAgents(isForced, common.world.nowMs);
    if (list !== null) process.push({ type: 'AgentsChanged', at: process.now(), list });
  };
  const poll = (): void => {
    if (!process.alive) return;
    if (isUnsettled && findings!.isSettled) {
      isUnsettled = false;
      registrar.store(
        [{ type: 'SET_JOB_RESTORE', restore: { ...restoreOf(findings!), settled: true } }],
        () => undefined,
      );
    }
    reportAgents(false);
    common.world.schedule(common.world.nowMs + AGENT_POLL_MS, poll);
  };
  const process: ControllerProcess = startProcess<ControllerState, ControllerEvent, ControllerEffect>({
    ...common,
    address: JOBS_REMOTE,
    core: { reduce: reduceController },
    state: createController({
      principal: null,
      user: 'root',
      master,
      timeZones,
      seed,
      nowMs,
      registry: jobs,
      findings,
      rollback,
      volumes: watchVolumes(masterState),
    }),
    perform: (effect, self) => {
      if (effect.type === 'AnswerJobCall') answered(effect);
      else if (effect.type === 'NoteJobs') options.notes?.push(...effect.notes);
      else if (effect.type === 'ListAgents') reportAgents(true);
      else if (effect.type === 'ConnectMaster') connect(network, self, effect.address);
      else if (effect.type === 'PostWebhook') {
        const { name: job, notification } = effect;
        const result = webhook(notification);
        self.push({ type: 'WebhookPosted', at: self.now(), name: job, id: notification.id, result });
      } else if (effect.type === 'StoreJobs') {
        const { write, operations } = effect;
        registrar.store(operations, () => self.push({ type: 'JobsStored', at: self.now(), write }));
      }
    },
  });
  process.push({ type: 'Started', at: process.now() });
  poll();
  return process;
}

function connect(network: Network, process: ControllerProcess, address: string): void {
  network.connect(process, address, (end) => {
    if (end?.open === true && process.alive) {
      process.push({ type: 'MasterLinkOpened', at: process.now(), link: process.adopt(end), master: address });
    } else if (process.alive) process.push({ type: 'MasterUnreachable', at: process.now(), reason: 'no connection' });
  });
}

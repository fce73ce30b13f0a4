/** A simulated cluster without faults of its own, for tests of the job controller. */
import assert from 'node:assert/strict';
import { type JobAnswer, JobCluster } from '../../../bench/jobs/submissions/job-cluster.js';
import { checkJob } from '../../../src/jobs/core/check-job.js';
import type { JobCall, WebhookResult } from '../../../src/jobs/core/events.js';
import { summarizeJob, viewJob, viewService } from '../../../src/jobs/core/view.js';
import type { JobNotification, JobSummary, JobView } from '../../../src/protocol/job-responses.js';
import { chooseEngine } from '../../../src/allocator/native/create-engine.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import type { Message } from '../../../src/protocol/messages/messages.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';
import { restoreRegistry } from '../../../src/protocol/stored/registry-snapshot.js';
import type { JobNote } from '../../../src/protocol/stored/job-runs.js';
import type { ClusterOptions } from '../../../src/sim/cluster/cluster-options.js';
import { Network } from '../../../src/sim/cluster/network.js';
import { createWorld } from '../../../src/sim/cluster/world.js';

const { factory: engine } = chooseEngine('typescript');

export class ControlledCluster {
  readonly world = createWorld();
  readonly network = new Network({
    world: this.world,
    delayMs: (from, to) => (from === to ? 0 : 1),
    timeoutMs: () => 5000,
    deliveredOnBreak: () => 0,
  });
  readonly cluster: JobCluster;
  /** The requests that the webhook has got, and how it responds. */
  readonly notified: JobNotification[] = [];
  response: WebhookResult = { outcome: 'delivered' };
  /** The names of the tasks that executors have got, in order. */
  readonly launched: string[] = [];
  /** The same tasks, whole. */
  readonly launchedInfos: TaskInfo[] = [];
  /** What the history has noted of jobs. */
  readonly notes: JobNote[] = [];
  private readonly answers = new Map<number, JobAnswer>();

  constructor(agents = 2, attributes: readonly string[] = [], master: ClusterOptions['master'] = {}) {
    this.cluster = new JobCluster({
      world: this.world,
      network: this.network,
      engine,
      seed: 1,
      master: {
        // As in a real master, freed resources are allocated before the controller learns of the end.
        reofferIntervalMs: 5,
        agentPingTimeoutMs: 1000,
        maxAgentPingTimeouts: 3,
        agentReregisterTimeoutMs: 20_000,
        ...master,
      },
      notes: this.notes,
      storeMs: () => 5,
      executorFate: () => ({ startMs: 10, bootMs: 20, outcome: 'runs' }),
      jobAnswered: (answer) => void this.answers.set(answer.request, answer),
      webhook: ({ body }) => {
        this.notified.push(JSON.parse(body) as JobNotification);
        return this.response;
      },
      observe: (_owner, { message }: { readonly type: string; readonly message?: Message }) => {
        if (message?.type !== 'LAUNCH') return;

        this.launched.push(message.task.name);
        this.launchedInfos.push(message.task);
      },
      defect: (name, error) => assert.fail(`${name}: ${String(error)}`),
    });
    for (let n = 1; n <= agents; n++) {
      this.cluster.addAgent(`a${n}`, 'cpus:8;mem:4096;disk:1000;ports:[31000-31009]', attributes[n - 1] ?? '');
    }
    this.advance(1000);
  }

  advance(ms: number): void {
    this.world.runUntil(this.world.nowMs + ms);
  }

  /** Makes a call; returns its status and message after it was answered. */
  call(call: JobCall): JobAnswer {
    const request = this.cluster.callJobs(call);
    this.advance(50);
    return this.answers.get(request) ?? assert.fail('no answer');
  }

  /** Adds a job and expects success. Its tasks run until they are killed, unless its labels say otherwise. */
  create(spec: Partial<JobSpec> = {}): void {
    const answer = this.call({ type: 'CREATE', spec: { name: 'web', command: 'x', restart: 'always', ...spec } });
    assert.equal(answer.status, 200, answer.message);
  }

  /** Adds or changes a job and expects success. */
  apply(spec: JobSpec): void {
    const answer = this.call({ type: 'APPLY', spec: checkJob(spec) });
    assert.equal(answer.status, 200, answer.message);
  }

  /** Applies a file and expects success. Returns what has happened, such as `web create`. */
  applyAll(specs: readonly JobSpec[]): string[] {
    const answer = this.call({ type: 'APPLY_ALL', specs: specs.map(checkJob) });
    assert.equal(answer.status, 200, answer.message);
    return answer.applied.map(({ name, action }) => `${name} ${action}`);
  }

  /** The jobs whose instances have started, in order. */
  started(): string[] {
    return this.launched.map((name) => name.replace(/\.\d+$/, ''));
  }

  /** Restarts the master after it was down for a time. */
  failOver(downMs = 0): void {
    this.cluster.masters.crash('master');
    this.advance(downMs);
    this.cluster.masters.start('master');
  }

  /** Returns a function that restores the backup. The snapshot of a disk returns without a sign of that. */
  backUp(kind: 'backup' | 'snapshot' = 'backup'): () => void {
    const { masters } = this.cluster;
    const backup = masters.disk.load();
    return () => {
      masters.crash('master');
      const mark = kind === 'backup' ? { jobRestore: { atMs: this.world.nowMs } } : {};
      masters.disk.write(masters.disk.number, restoreRegistry({ ...backup, ...mark }));
      masters.start('master');
    };
  }

  /** The ids of the healthy tasks. */
  listed(name = 'web'): string[] {
    return viewService(this.cluster.jobs!.state.jobs.get(name)!).instances.map(({ task_id: id }) => id);
  }

  /** The tasks that really run. */
  infos(): TaskInfo[] {
    return [...this.cluster.executors.values()].flatMap(({ process, ended }) =>
      ended || process === null ? [] : [...process.state.tasks.values()].map(({ info }) => info),
    );
  }

  job(name = 'web'): JobSummary {
    const { state } = this.cluster.jobs!;
    return summarizeJob(state, state.jobs.get(name) ?? assert.fail(`there is no job ${name}`));
  }

  view(name = 'web'): JobView {
    const { state } = this.cluster.jobs!;
    return viewJob(state, state.jobs.get(name)!, 1000);
  }

  /** The ids of the tasks that really run, by name. */
  tasks(): Map<string, string[]> {
    const found = new Map<string, string[]>();
    for (const { name, taskId } of this.infos()) found.set(name, [...(found.get(name) ?? []), taskId].sort());
    return new Map([...found].sort(([a], [b]) => (a < b ? -1 : 1)));
  }
}

/** Labels for the simulated executor: the task ends after a time. */
export function ends(end: 'finish' | 'fail', afterMs: number): Record<string, string> {
  return { for: String(afterMs), end };
}

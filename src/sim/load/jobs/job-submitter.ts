/** Submits jobs and enters them in the ledger. Jobs that are due wait here while many requests have no response. */
import type { JobSpec } from '../../../protocol/messages/job.js';
import type { LatencyRecorder } from '../latency-recorder.js';
import type { WorkerContext } from '../worker-context.js';
import type { JobClient } from './job-client.js';
import type { JobLedger, LedgerJob } from './job-ledger.js';

/** Concurrent submissions, each on its own connection. */
export const MAX_CONCURRENT = 128;

/** Jobs in one request to `/apply`. */
const JOBS_PER_FILE = 10_000;

interface Submission {
  readonly spec: JobSpec;
  readonly job: LedgerJob;
  readonly settle: () => void;
}

export class JobSubmitter {
  private queue: Submission[] = [];
  private head = 0;
  private readonly sending = new Set<LedgerJob>();

  /** `fail` gets the rejection of a job. `byUser`: a request has only jobs of one user, who authenticates. */
  constructor(
    private readonly context: Pick<WorkerContext, 'measures' | 'nowMs'>,
    private readonly client: JobClient,
    private readonly ledger: JobLedger,
    private readonly byUser: boolean,
    private readonly fail: (error: unknown) => void,
  ) {}

  /** Otherwise the first short delay opens all connections at once, and their TLS handshakes make it last for seconds. */
  async openConnections(): Promise<void> {
    await Promise.allSettled(Array.from({ length: MAX_CONCURRENT }, () => this.client.send('/version')));
  }

  /** Submits one job, which was due at `dueMs`. Resolves when it is accepted, rejected or withdrawn. */
  submit(spec: JobSpec, dueMs = this.context.nowMs()): Promise<void> {
    const job = this.enter(spec, dueMs);
    return new Promise((settle) => {
      this.queue.push({ spec, job, settle });
      this.sendNext();
    });
  }

  /** Submits or changes many jobs with few requests. Rejects if the master rejects them. */
  async apply(specs: readonly JobSpec[]): Promise<void> {
    const files = new Map<string, JobSpec[]>();
    for (const [i, spec] of specs.entries()) {
      const key = `${this.byUser ? spec.user : ''} ${Math.floor(i / JOBS_PER_FILE)}`;
      if (!files.has(key)) files.set(key, []);
      files.get(key)!.push(spec);
      if (!this.ledger.jobs.has(spec.name)) this.enter(spec, this.context.nowMs());
    }

    for (const jobs of files.values()) {
      await this.client.send('/apply', { jobs }, jobs[0]!.user);
      this.context.measures.counts.jobsAccepted += jobs.length;
    }
  }

  /** Submissions without a response count with their wait so far. */
  recordUnfinished(recorder: LatencyRecorder, nowMs: number): void {
    const queued = this.queue.slice(this.head).map(({ job }) => job);
    for (const job of [...this.sending, ...queued]) {
      recorder.record('submitLatencyMs', nowMs - job.dueMs, this.ledger.plannedMs(job));
    }
  }

  /** Drops the jobs that were not sent. */
  withdraw(): void {
    for (const { job, settle } of this.queue.slice(this.head)) {
      this.ledger.withdraw(job);
      settle();
    }
    this.queue = [];
    this.head = 0;
  }

  private enter({ name, user = '', count = 1, restart }: JobSpec, dueMs: number): LedgerJob {
    return this.ledger.add({ name, user, isService: restart === 'always', count, dueMs });
  }

  private sendNext(): void {
    while (this.sending.size < MAX_CONCURRENT && this.head < this.queue.length)
      void this.send(this.queue[this.head++]!);
    if (this.head * 2 <= this.queue.length) return;

    this.queue = this.queue.slice(this.head);
    this.head = 0;
  }

  private async send({ spec, job, settle }: Submission): Promise<void> {
    const { measures, nowMs } = this.context;
    this.sending.add(job);
    try {
      // With the key, a retry does not create the job again.
      await this.client.send(`/jobs?key=${spec.name}`, spec, spec.user);
      measures.counts.jobsAccepted++;
      measures.latencies.record('submitLatencyMs', nowMs() - job.dueMs, this.ledger.plannedMs(job));
    } catch (error) {
      this.fail(error);
    }

    this.sending.delete(job);
    settle();
    this.sendNext();
  }
}

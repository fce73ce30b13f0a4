/**
 * Finds the indices of an array that have ended. The master lists only its latest tasks, but it has the last task of
 * every instance, so this works at any count and after a failover.
 */
import { parseIndices, printIndices } from '../../../base/index-set.js';
import type { InstanceView, JobView } from '../../../protocol/job-responses.js';
import { hasEnded } from '../../columns/jobs.js';
import type { MasterClient } from '../master-client.js';

/** Indices in one request; their list must fit into a URL. */
const PAGE_INDICES = 500;
const FINAL_STATES: ReadonlySet<string> = new Set(['SUCCEEDED', 'FAILED', 'CANCELLED']);

/** Whether a job has several independent instances, and runs to its end once. */
export function isArray({ count, service, schedule, spec }: JobView): boolean {
  return count > 1 && !service && schedule === null && spec.gang !== true;
}

export class ArrayWatch {
  private readonly reported = new Set<number>();
  /** The indices that were not reported, ascending. */
  private pending: number[] = [];
  private version = -1;

  /** `keepsOrder`: an index is reported after all lower ones. */
  constructor(
    private readonly request: MasterClient,
    private readonly keepsOrder = false,
  ) {}

  /**
   * Passes on the instances that have ended since the last call, in batches by index; all that are left if the job has
   * ended. Throws the errors of the client, and can then be called again.
   */
  async poll(job: JobView, take: (ended: readonly InstanceView[]) => void | Promise<void>): Promise<void> {
    if (job.version !== this.version) {
      this.pending = parseIndices(job.spec.indices ?? '') ?? [...Array(job.count).keys()];
      this.version = job.version;
    }
    this.pending = this.pending.filter((index) => !this.reported.has(index));

    const isOver = hasEnded(job);
    for (let at = 0; at < this.pending.length; at += PAGE_INDICES) {
      const indices = this.pending.slice(at, at + PAGE_INDICES);
      const instances = new Map((await this.read(job, indices)).map((one) => [one.index, one]));

      const page = indices.flatMap((index) => instances.get(index) ?? []);
      const isFinal = ({ state }: InstanceView): boolean => isOver || FINAL_STATES.has(state);
      const firstOpen = page.findIndex((one) => !isFinal(one));
      const isBlocked = this.keepsOrder && firstOpen >= 0;
      const ended = isBlocked ? page.slice(0, firstOpen) : page.filter(isFinal);
      for (const { index } of ended) this.reported.add(index);
      await take(ended);

      // Lower indices start first. The few that do not are found by a later call.
      if (isBlocked || (!isOver && page.every(({ state }) => state === 'WAITING'))) return;
    }
  }

  private async read({ name, count }: JobView, indices: readonly number[]): Promise<readonly InstanceView[]> {
    const path = `/jobs/${name}?limit=${count}&indices=${printIndices(indices)}`;
    return ((await this.request(path)) as JobView).instances;
  }
}

/**
 * Changes the limits of a running container of the Docker Engine. Each call takes the engine milliseconds, so changes
 * that are requested during a call are merged into the next one, and calls without an effect are omitted.
 */
import { NO_LIMIT } from '../cgroups/cgroup-files.js';
import type { HostConfig } from './create-body.js';
import type { DockerEngine } from './engine.js';

export type Limits = Partial<
  Pick<HostConfig, 'CpuShares' | 'CpuPeriod' | 'CpuQuota' | 'Memory' | 'MemorySwap' | 'MemoryReservation'>
>;

export class ContainerLimits {
  private wanted: Limits | null = null;
  private isChanging = false;
  private hasSetQuota = false;
  private readonly present: Limits;

  /** `name` is that of the container, `present` are its limits. */
  constructor(
    private readonly engine: DockerEngine,
    private readonly name: string,
    present: Limits,
  ) {
    // Without a soft limit the hard one counts.
    this.present = { ...present, MemoryReservation: present.MemoryReservation || present.Memory || 0 };
  }

  /** Rejects with MeteError if the engine refuses the latest limits. */
  async change(limits: Limits): Promise<void> {
    this.wanted = limits;
    if (this.isChanging) return;
    this.isChanging = true;
    try {
      for (let next = this.take(); next !== null; next = this.take()) {
        await this.apply(next).catch((error: unknown) => {
          if (this.wanted === null) throw error;
        });
      }
    } finally {
      this.isChanging = false;
    }
  }

  private take(): Limits | null {
    const { wanted } = this;
    this.wanted = null;
    return wanted;
  }

  private async apply(limits: Limits): Promise<void> {
    // The quota of a task with a CPU limit is lifted when its executor gets a task without one.
    const body = this.allowed(this.hasSetQuota ? { CpuQuota: NO_LIMIT, ...limits } : limits);
    this.hasSetQuota ||= limits.CpuQuota !== undefined;

    const isNew = Object.entries(body).some(([name, value]) => this.present[name as keyof Limits] !== value);
    if (!isNew) return;
    await this.engine.json({ method: 'POST', path: `/containers/${this.name}/update`, body });
    Object.assign(this.present, body);
  }

  /** As in Mesos, only the soft limit of memory shrinks: with a lower hard limit processes could be killed. */
  private allowed({ Memory = 0, MemorySwap, ...others }: Limits): Limits {
    const soft = { MemoryReservation: Memory, ...others };
    if (Memory <= (this.present.Memory ?? 0)) return soft;
    return { ...soft, Memory, ...(MemorySwap === undefined ? {} : { MemorySwap }) };
  }
}

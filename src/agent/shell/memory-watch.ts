/**
 * When the machine runs short of memory, a task that exceeds its stated amount ends first. The kernel would kill the
 * largest process instead, which is often an honest one.
 *
 * 1. While there is room, no task is ended.
 * 2. When memory is short, the container with the largest excess is killed. The next follows only after its end.
 * 3. A task may fill the memory between two checks. So each container that is seen to exceed its amount also gets the
 *    highest OOM score, and if the kernel kills it, it gets the same reason.
 */
import { readFile } from 'node:fs/promises';
import { startTimer } from '../../base/long-timer.js';
import { MIB } from '../../base/size.js';
import { describeExcess, type Excess } from '../../containers/cgroups/cgroup-files.js';
import { fieldOf, type FreeMemory, readFreeMemory } from '../../containers/cgroups/free-memory.js';
import { limitedMemoryGroups } from '../../containers/cgroups/own-limits.js';
import { MAX_OOM_SCORE, setOomScore } from '../../containers/processes/oom-score.js';
import type { ProcessEntry } from '../../containers/processes/proc.js';
import { PAGE_BYTES } from '../../containers/processes/usage.js';
import { readOrEmpty } from '../../platform/system/files.js';
import { DEFAULT_MEM_LABEL, DEFAULT_MEM_MB } from '../../protocol/messages/default-mem-label.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import type { ContainerId } from '../../protocol/schema/schema.js';
import type { AgentEvent } from '../core/events.js';
import type { AgentState, Executor } from '../core/state.js';
import { executorLimits } from './container-limits.js';
import type { CoreAccess } from './core-access.js';

type Member = Pick<ProcessEntry, 'pid' | 'rssPages'>;

/** Memory is short when less than this share is free, or on a large machine this amount. */
const SHORT_SHARE = 0.05;
const SHORT_BYTES = 256 * MIB;

/** The next check comes before a task that writes at this rate can have filled the memory. */
const FILL_BYTES_PER_MS = 8 * MIB;
const LEAST_PAUSE_MS = 25;
const MOST_PAUSE_MS = 1000;

/** Listing all processes is costly. It is done when the free memory has fallen to this share, or else rarely. */
const SCAN_SHARE = 0.8;
const SCAN_PAUSE_MS = 10_000;
const SHORT_SCAN_PAUSE_MS = 500;

/** What the watch reads from the system, and does to it. */
export interface MemorySystem {
  readonly free: () => FreeMemory | null;
  /** The memory that would become free without this process. */
  readonly ownBytes: (member: Member) => Promise<number>;
  /** How many processes the kernel has killed for lack of memory. */
  readonly oomKills: () => number;
  readonly setOomScore: (pid: number, score: number) => void;
}

/** Resident memory counts a shared page for each process that has it, and also mapped files. */
async function ownBytes({ pid, rssPages }: Member): Promise<number> {
  const text = await readFile(`/proc/${pid}/smaps_rollup`, 'latin1').catch(() => '');
  return fieldOf(text, 'Pss_Anon') + fieldOf(text, 'Pss_Shmem') || fieldOf(text, 'Pss') || rssPages * PAGE_BYTES;
}

function realSystem(): MemorySystem {
  const groups = limitedMemoryGroups();
  const oomKills = (): number => fieldOf(readOrEmpty('/proc/vmstat'), 'oom_kill');
  return { free: () => readFreeMemory(groups), ownBytes, oomKills, setOomScore };
}

/** The default amount is never a stated one, since 0.7.0, Marathon and Chronos fill it in without a label. */
function statesMemory({ resources = [], labels = [] }: TaskInfo): boolean {
  const mem = resources.reduce((sum, { name, scalar = 0 }) => sum + (name === 'mem' ? scalar : 0), 0);
  return mem > 0 && mem !== DEFAULT_MEM_MB && !labels.some(({ key }) => key === DEFAULT_MEM_LABEL.key);
}

/** Infinity if a task has stated none. The executor of modules and calls limits its tasks itself. */
function statedBytesOf(executor: Executor): number {
  const tasks = [...executor.launched.values()];
  const isOwn = !executor.generated && executor.info.command?.value === 'mete';
  if (isOwn || tasks.length === 0 || !tasks.every(({ info }) => statesMemory(info))) return Infinity;

  const { memoryBytes, maxMemoryBytes = memoryBytes } = executorLimits(executor);
  return maxMemoryBytes;
}

/** The container whose task or executor has failed, according to an event. */
function failedIn({ links }: AgentState, event: AgentEvent): ContainerId | undefined {
  if (event.type === 'ExecutorExited') return event.status === 0 ? undefined : event.containerId;
  if (event.type !== 'MessageReceived' || event.message.type !== 'EXECUTOR_UPDATE') return undefined;
  return event.message.status.state === 'TASK_FAILED' ? links.get(event.link)?.containerId : undefined;
}

interface Offender extends Excess {
  /** The kernel's count when the excess was last seen. */
  readonly oomKills: number;
}

export interface MemoryWatchOptions extends CoreAccess {
  /** The processes of each container. */
  readonly members: () => ReadonlyMap<ContainerId, readonly Member[]>;
}

export class MemoryWatch {
  private readonly offenders = new Map<ContainerId, Offender>();
  private killed: ContainerId | null = null;
  /** `mostFreeBytes`: since that scan. */
  private lastScan = { atMs: -Infinity, mostFreeBytes: Infinity };

  constructor(
    private readonly options: MemoryWatchOptions,
    private readonly system = realSystem(),
  ) {}

  /** Returns a function that ends the watch. */
  start(): () => void {
    let isStopped = false;
    const checkAfter = (pauseMs: number): void => {
      startTimer(() => isStopped || void this.check().then(checkAfter), pauseMs).unref();
    };
    checkAfter(MOST_PAUSE_MS);
    return () => void (isStopped = true);
  }

  /** Resolves with the time until the next check. */
  async check(): Promise<number> {
    const { state, now } = this.options;
    const memory = this.system.free();
    if (memory === null) return MOST_PAUSE_MS;

    const { freeBytes } = memory;
    const { atMs, mostFreeBytes } = this.lastScan;
    const hasFallen = freeBytes < SCAN_SHARE * mostFreeBytes;
    const isDue = hasFallen || now() - atMs >= (isShort(memory) ? SHORT_SCAN_PAUSE_MS : SCAN_PAUSE_MS);
    const isEnding = this.killed !== null && state.containers.get(this.killed)?.state === 'TERMINATING';
    if (isDue && !isEnding) {
      this.lastScan = { atMs: now(), mostFreeBytes: freeBytes };
      const [worst] = (await this.scan()).sort(([, a], [, b]) => excessOf(b) - excessOf(a));
      if (worst !== undefined && isShort(this.system.free()!)) this.kill(...worst);
    } else this.lastScan.mostFreeBytes = Math.max(mostFreeBytes, freeBytes);

    return Math.min(MOST_PAUSE_MS, Math.max(LEAST_PAUSE_MS, freeBytes / FILL_BYTES_PER_MS));
  }

  /** Call it before the core gets an event. If that is a failure which the kernel has caused, it gets the reason. */
  precede(event: AgentEvent): void {
    if (this.offenders.size === 0) return;

    const containerId = failedIn(this.options.state, event);
    if (containerId !== undefined && this.mayBeKilled(containerId))
      this.kill(containerId, this.offenders.get(containerId)!);
  }

  /** Whether the kernel has killed a process since the container was seen to exceed its amount. */
  private mayBeKilled(containerId: ContainerId): boolean {
    const offender = this.offenders.get(containerId);
    return offender !== undefined && this.system.oomKills() > offender.oomKills;
  }

  /** Updates `offenders`, and returns those that exceed their amounts now. */
  private async scan(): Promise<[ContainerId, Excess][]> {
    const { state, members } = this.options;
    const stated = new Map([...state.containers].map(([id, executor]) => [id, statedBytesOf(executor)]));
    for (const containerId of this.offenders.keys()) if (!stated.has(containerId)) this.offenders.delete(containerId);
    if ([...stated.values()].every((bytes) => bytes === Infinity)) return [];

    const exceeding: [ContainerId, Excess][] = [];
    const oomKills = this.system.oomKills();
    for (const [containerId, processes] of members()) {
      const limitBytes = stated.get(containerId) ?? Infinity;
      const mayExceed = sumOf(processes.map(({ rssPages }) => rssPages * PAGE_BYTES)) > limitBytes;
      const mostBytes = mayExceed ? sumOf(await Promise.all(processes.map(this.system.ownBytes))) : 0;

      if (mostBytes > limitBytes) {
        exceeding.push([containerId, { limitBytes, mostBytes }]);
        this.offenders.set(containerId, { limitBytes, mostBytes, oomKills });
        for (const { pid } of processes) this.system.setOomScore(pid, MAX_OOM_SCORE);
      } else if (this.offenders.has(containerId) && !this.mayBeKilled(containerId)) {
        // The task has freed the memory itself. After a kill by the kernel, its status is still to come.
        this.offenders.delete(containerId);
        for (const { pid } of processes) this.system.setOomScore(pid, 0);
      }
    }
    return exceeding;
  }

  private kill(containerId: ContainerId, excess: Excess): void {
    const { push, now } = this.options;
    const message = `${describeExcess(excess)}, while its machine ran short of memory`;
    this.offenders.delete(containerId);
    this.killed = containerId;
    push({ type: 'ExecutorLimited', at: now(), containerId, reason: 'REASON_CONTAINER_LIMITATION_MEMORY', message });
  }
}

function isShort({ freeBytes, totalBytes }: FreeMemory): boolean {
  return freeBytes < Math.min(SHORT_SHARE * totalBytes, SHORT_BYTES);
}

function excessOf({ mostBytes, limitBytes }: Excess): number {
  return mostBytes - limitBytes;
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, one) => sum + one, 0);
}

/**
 * Enforces resource limits: each executor has a cgroup with the resources of itself and its tasks. An executor that
 * exceeds its memory limit is killed as a whole, and its tasks fail for that reason, whatever status it still reports.
 */
import { basename, join } from 'node:path';
import { MeteError } from '../../base/errors.js';
import { startTimer } from '../../base/long-timer.js';
import { resourceLimits } from '../../containers/amounts.js';
import {
  type Cgroups,
  type CgroupsOptions,
  type ContainerGroup,
  openCgroups,
} from '../../containers/cgroups/cgroups.js';
import { describeExcess, type ResourceLimits } from '../../containers/cgroups/cgroup-files.js';
import { type DeviceAccess, deviceAccess } from '../../containers/cgroups/device-filter.js';
import { burstOomScore, setOomScore } from '../../containers/processes/oom-score.js';
import { hasOwnCgroups } from '../../protocol/messages/container.js';
import { isTerminal, type TaskInfo, type TaskStatus } from '../../protocol/messages/task.js';
import type { ContainerId, TaskId } from '../../protocol/schema/schema.js';
import { hasImage } from '../../protocol/container-images.js';
import { devicesOfContainer } from '../core/device-state.js';
import type { AgentOptions } from './agent-options.js';
import type { CoreAccess } from './core-access.js';
import type { AgentEffect } from '../core/events.js';
import { type AgentState, type Executor, isIdleWithoutCpus } from '../core/state.js';
import { executorLimits } from './container-limits.js';
import { TaskCgroups } from './task-cgroups.js';

export interface Isolation {
  /** Creates the cgroup of a new container. `isPlain`: it has no image. Throws MeteError NOT_AVAILABLE. */
  enter(containerId: ContainerId, isPlain: boolean): ContainerGroup;
  /** Creates the cgroup of a task in a group; undefined: it has none of its own. Throws like `enter`. */
  enterTask(containerId: ContainerId, task: TaskInfo): ContainerGroup | undefined;
  /** Finds the cgroup of a container of a former run. */
  takeOver(containerId: ContainerId): ContainerGroup | undefined;
  /** Updates the limits of an executor whose tasks have changed. */
  resize(containerId: ContainerId): void;
  /** Updates the devices that an executor whose tasks have changed may open. */
  confine(containerId: ContainerId): void;
  /** Reports a container that exceeded its memory limit, before any other event of it. */
  checkMemoryLimit(containerId: ContainerId): void;
  /** Takes a status of an executor before the core does, and returns the status that counts. */
  checkStatus(executor: Executor, status: TaskStatus): TaskStatus;
  /** Removes an exited container. */
  leave(containerId: ContainerId): void;
  stop(): void;
}

/**
 * Interval for checks of memory limits, and the maximum number of containers per check; the next checks continue with
 * the others. The containers of tasks that end are checked at once.
 */
const POLL_MS = 250;
const MAX_CONTAINERS_PER_POLL = 50;

/** The resources of an executor and its tasks. */
function limitsOf(state: AgentState, containerId: ContainerId): ResourceLimits {
  const executor = state.containers.get(containerId);
  if (executor === undefined) return { cpus: 0, memoryBytes: 0 };
  return executorLimits(executor);
}

/** Undefined: the agent filters nothing. The OCI runtime does so for a container with an image. */
function accessOf({ containers, config, devices }: AgentState, containerId: ContainerId): DeviceAccess | undefined {
  const executor = containers.get(containerId);
  if (executor === undefined || !config.deniesDevices || hasImage(executor.info.container)) return undefined;
  return deviceAccess(devices.all, devicesOfContainer(devices, executor));
}

interface Resizable {
  readonly state: AgentState;
  readonly isolation: Pick<Isolation, 'resize'> | null;
  /** Their containers may have limits without a cgroup of the agent. */
  readonly executors: { resize(containerId: ContainerId, limits: () => ResourceLimits): void };
  /** Delay after the end of a task. */
  readonly shrinkDelayMs?: number;
}

/** Many executors end soon after their last task, and others get the next one. */
const SHRINK_DELAY_MS = 1000;

type Resize = Pick<Extract<AgentEffect, { type: 'ResizeExecutor' }>, 'containerId' | 'shrinks'>;

/**
 * Returns a function that updates the limits of an executor whose tasks have changed. They are the sum over all its
 * tasks, so they are only computed where a limit is enforced, and once for tasks that arrive together. Short tasks that
 * end cause at most one update per delay.
 */
export function createResizer(options: Resizable): (change: Resize) => void {
  const { state, isolation, executors, shrinkDelayMs = SHRINK_DELAY_MS } = options;
  const grown = new Set<ContainerId>();
  const shrunk = new Set<ContainerId>();
  const resizeAll = (changed: Set<ContainerId>): void => {
    for (const containerId of changed) {
      const executor = state.containers.get(containerId);
      // More tasks may have ended since the change.
      if (executor === undefined || isIdleWithoutCpus(executor)) continue;
      isolation?.resize(containerId);
      executors.resize(containerId, () => limitsOf(state, containerId));
    }
    changed.clear();
  };
  return ({ containerId, shrinks = false }) => {
    if (shrinks) {
      if (shrunk.size === 0) startTimer(() => resizeAll(shrunk), shrinkDelayMs).unref();
      shrunk.add(containerId);
    } else {
      if (grown.size === 0) setImmediate(resizeAll, grown);
      grown.add(containerId);
    }
  };
}

export function createIsolation(cgroups: Cgroups, { state, push, now, warn }: CoreAccess): Isolation {
  const groups = new Map<ContainerId, ContainerGroup>();
  /** Of the executors whose tasks have their own cgroups. */
  const taskCgroups = new Map<ContainerId, TaskCgroups>();

  const checkMemoryLimit = (containerId: ContainerId, isThorough = true): void => {
    const ofTasks = taskCgroups.get(containerId);
    if (ofTasks !== undefined) return ofTasks.killExceeding();

    const excess = groups.get(containerId)?.excess(isThorough) ?? null;
    if (excess === null) return;
    groups.delete(containerId);
    const reason = 'REASON_CONTAINER_LIMITATION_MEMORY';
    push({ type: 'ExecutorLimited', at: now(), containerId, reason, message: describeExcess(excess) });
  };

  const resize = (containerId: ContainerId): void => {
    try {
      groups.get(containerId)?.resize(limitsOf(state, containerId));
    } catch (error) {
      // Without its cgroup the container has just ended.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') warn('failed to resize a container', error as Error);
    }
  };

  const raiseOomScore = ({ containerId, generated, launched }: Executor, taskId: TaskId): void => {
    const info = launched.get(taskId)?.info;
    if (info?.limits === undefined) return;

    const score = burstOomScore(resourceLimits(info.resources ?? [], info.limits));
    const group = generated ? groups.get(containerId) : taskCgroups.get(containerId)?.groups.get(taskId);
    if (score !== null) for (const pid of group?.processes() ?? []) setOomScore(pid, score);
  };

  let waiting: ContainerId[] = [];
  let isPolling = false;
  const poll = async (): Promise<void> => {
    if (isPolling) return;
    isPolling = true;
    if (waiting.length === 0) waiting = [...groups.keys()];
    for (const containerId of waiting.splice(-MAX_CONTAINERS_PER_POLL)) {
      const watched = taskCgroups.get(containerId)?.groups.values() ?? [groups.get(containerId)];
      for (const group of watched) if ((await group?.hasOomKill()) === true) checkMemoryLimit(containerId, false);
    }
    isPolling = false;
  };
  const timer = setInterval(() => void poll(), POLL_MS);
  timer.unref();

  return {
    enter(containerId, isPlain) {
      const hasNested = state.containers.get(containerId)?.info.type === 'DEFAULT';
      const kind = { isPlain, hasNested, devices: accessOf(state, containerId) };
      const group = cgroups.create(containerId, limitsOf(state, containerId), kind);
      groups.set(containerId, group);
      return group;
    },
    enterTask(containerId, task) {
      if (!hasOwnCgroups(task.container) || !groups.has(containerId)) return undefined;

      // With cgroups v1, the kernel refuses a quota above that of the parent.
      resize(containerId);
      const ofTasks = taskCgroups.get(containerId) ?? new TaskCgroups(cgroups, containerId);
      taskCgroups.set(containerId, ofTasks);
      return ofTasks.enter(task);
    },
    takeOver(containerId) {
      const group = cgroups.find(containerId);
      if (group === null) return undefined;
      groups.set(containerId, group);

      const ofTasks = new TaskCgroups(cgroups, containerId);
      for (const { info } of state.containers.get(containerId)?.launched.values() ?? []) {
        if (hasOwnCgroups(info.container)) ofTasks.takeOver(info.taskId);
      }
      if (ofTasks.groups.size > 0) taskCgroups.set(containerId, ofTasks);
      return group;
    },
    resize,
    confine(containerId) {
      const access = accessOf(state, containerId);
      try {
        if (access !== undefined) groups.get(containerId)?.filterDevices(access);
      } catch (error) {
        warn('failed to change the devices of a container', error as Error);
      }
    },
    checkMemoryLimit: (containerId) => checkMemoryLimit(containerId),
    checkStatus(executor, status) {
      if (status.state === 'TASK_RUNNING') raiseOomScore(executor, status.taskId);
      if (!isTerminal(status.state)) return status;

      const ofTasks = taskCgroups.get(executor.containerId);
      if (ofTasks !== undefined) return ofTasks.leave(status);

      checkMemoryLimit(executor.containerId);
      return status;
    },
    leave(containerId) {
      groups.delete(containerId);
      taskCgroups.delete(containerId);
    },
    stop: () => clearInterval(timer),
  };
}

type CgroupsRequest = Pick<AgentOptions, 'isolation' | 'imageIsolation' | 'devices' | 'log'>;

/** The controllers for containers with images, and those of `isolation` for all. */
function commonOptions(isolation: CgroupsOptions | undefined, ofImages: CgroupsOptions): CgroupsOptions {
  const plainControllers = isolation?.controllers ?? [];
  return { ...ofImages, controllers: [...new Set([...plainControllers, ...ofImages.controllers])], plainControllers };
}

/**
 * Each agent of a machine has its own cgroup directory, with the name of its runtime directory. Rejects with MeteError:
 * INVALID_ARGUMENT for a wrong setting, NOT_AVAILABLE if the machine does not support `isolation`.
 */
export async function openAgentCgroups(request: CgroupsRequest, runtimeDir: string): Promise<Cgroups | null> {
  const { isolation, devices, log } = request;
  const plain = openFor(request, runtimeDir);
  const access = deviceAccess(devices?.all ?? [], []);
  if (isolation === undefined || access.denied.length === 0) return plain;
  try {
    const controllers = [...isolation.controllers, 'devices' as const];
    const filtering = openFor({ ...request, isolation: { ...isolation, controllers } }, runtimeDir);
    // Filters need more privileges than limits do.
    const kind = { isPlain: true, devices: access };
    await filtering?.create(`probe-${process.pid}`, { cpus: 1, memoryBytes: 0 }, kind).close();
    return filtering;
  } catch (error) {
    log('warn', 'cannot deny tasks the devices of others', { error: (error as Error).message });
    return plain;
  }
}

function openFor({ isolation, imageIsolation, log }: CgroupsRequest, runtimeDir: string): Cgroups | null {
  const open = (options: CgroupsOptions): Cgroups =>
    openCgroups({ ...options, directory: join(options.directory, basename(runtimeDir)) });
  if (imageIsolation !== undefined) {
    try {
      return open(commonOptions(isolation, imageIsolation));
    } catch (error) {
      if (error instanceof MeteError && error.code === 'INVALID_ARGUMENT') throw error;
      log('warn', 'cannot limit cpus and memory of containers with images', { error: (error as Error).message });
    }
  }
  return isolation === undefined ? null : open(isolation);
}

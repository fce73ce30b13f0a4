/**
 * Finds tasks that listen on ports of the agent that they do not hold. Containers with a network of their own may use
 * any port. Facts: `network/ports` of Mesos.
 */
import { startInterval } from '../../base/long-timer.js';
import { portsOf, readListening } from '../../containers/processes/listening-ports.js';
import { hasPort } from '../../containers/port-mappings.js';
import type { ContainerId } from '../../protocol/schema/schema.js';
import { resourcesToMessages } from '../../resources/message-form.js';
import { executorResources } from '../core/views.js';
import type { CoreAccess } from './core-access.js';

export interface PortLimits {
  /** Whether to kill the executor; else only a warning is logged. */
  readonly enforces: boolean;
  readonly intervalMs: number;
}

export interface PortsWatchOptions extends CoreAccess {
  /** The processes of each container. */
  readonly members: () => ReadonlyMap<ContainerId, readonly { readonly pid: number }[]>;
}

/** Checks all containers once. */
export function checkPorts(enforces: boolean, { state, members, push, now, warn }: PortsWatchOptions): void {
  const listening = readListening();
  if (listening.size === 0) return;
  for (const [containerId, processes] of members()) {
    const executor = state.containers.get(containerId);
    if (executor === undefined) continue;
    const ports = new Set(processes.flatMap(({ pid }) => portsOf(pid, listening)));
    if (ports.size === 0) continue;
    const held = resourcesToMessages(executorResources(executor));
    const foreign = [...ports].filter((port) => !hasPort(held, port));
    if (foreign.length === 0) continue;
    const message = `Container is listening on unallocated ports: ${foreign.join(', ')}`;
    const reason = 'REASON_CONTAINER_LIMITATION';
    if (enforces) push({ type: 'ExecutorLimited', at: now(), containerId, reason, message });
    else warn('a task listens on unallocated ports', new Error(`${containerId}: ${message}`));
  }
}

/** Starts the watch. Returns a function that ends it. */
export function watchPorts(limits: PortLimits | undefined, options: PortsWatchOptions): () => void {
  if (limits === undefined) return () => undefined;
  const timer = startInterval(() => checkPorts(limits.enforces, options), limits.intervalMs).unref();
  return () => clearInterval(timer);
}

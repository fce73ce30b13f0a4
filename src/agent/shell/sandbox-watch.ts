/** Watches the disk quota and the logs of running executors, and the number of sandboxes of services. */
import { startTimer } from '../../base/long-timer.js';
import type { SentFolders } from '../../containers/folders/sent-folders.js';
import type { CoreAccess } from './core-access.js';
import { checkDiskQuotas } from './disk-quota.js';
import { type LogLimits, rotateLogs } from './log-rotation.js';
import { removeTree } from './sandbox-gc.js';
import { createSurplusFinder, serviceTaskOf } from './service-sandboxes.js';

export interface SandboxLimits {
  /** Whether to kill executors that use more than their disk resource. */
  readonly enforcesDisk: boolean;
  /** Null: logs are not limited. */
  readonly logs: LogLimits | null;
  /** Those of services, if `logs` is null. */
  readonly serviceLogs?: LogLimits;
  readonly intervalMs: number;
}

/** Starts the watch. Returns a function that ends it. */
export function watchSandboxes(
  limits: SandboxLimits | undefined,
  options: CoreAccess,
  folders: SentFolders,
): () => void {
  if (limits === undefined) return () => undefined;
  let timer: NodeJS.Timeout;
  let hasEnded = false;
  const findSurplus = createSurplusFinder(options.state);
  const poll = async (): Promise<void> => {
    if (limits.enforcesDisk) await checkDiskQuotas(options);
    for (const executor of [...options.state.containers.values()]) {
      const logs = limits.logs ?? (serviceTaskOf(executor) === undefined ? undefined : limits.serviceLogs);
      if (logs !== undefined) await rotateLogs(executor.directory, logs);
    }
    // If its removal fails, a sandbox expires by age.
    for (const { sandbox, tree } of findSurplus()) {
      await folders.forget(sandbox);
      await removeTree(tree).catch(() => undefined);
    }
    if (!hasEnded) arm();
  };
  const arm = (): void => void (timer = startTimer(() => void poll(), limits.intervalMs).unref());
  arm();
  return () => {
    hasEnded = true;
    clearTimeout(timer);
  };
}

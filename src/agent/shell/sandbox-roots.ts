/**
 * The files of an agent that are readable over HTTP: its log as `/slave/log`, and each sandbox under its own path and
 * as `/frameworks/F/executors/E/runs/CONTAINER`, the last one also as `…/runs/latest`. As in Mesos no parent directory
 * is visible. Sandboxes are readable until they are removed, even if their executor is forgotten, or the
 * agent has another id now.
 * Persistent volumes are readable through the links in a sandbox while its executor uses them; later they may belong to
 * another user.
 */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { SentFolders } from '../../containers/folders/sent-folders.js';
import { volumeDirectories } from '../../containers/sandbox/persistent-volumes.js';
import type { Root, Roots } from '../../platform/http/virtual-files.js';
import type { ExecutorId, FrameworkId } from '../../protocol/schema/schema.js';
import { type AgentState, allFrameworks, type Executor } from '../core/state.js';
import { agentDirectories } from './sandbox-owners.js';

export interface SandboxRootsOptions {
  readonly state: AgentState;
  readonly workDir: string;
  readonly folders?: Pick<SentFolders, 'viewOf'>;
  readonly logFile?: string | undefined;
}

const LOG_PATHS = ['/slave/log', '/agent/log'];

/** The path of a sandbox below the work directory. */
const SANDBOX = /^\/slaves\/[^/]+\/frameworks\/[^/]+\/executors\/[^/]+\/runs\/[^/]+/;
const RUN = /^\/frameworks\/([^/]+)\/executors\/([^/]+)\/runs\/([^/]+)/;
const RUN_AT_END = /\/frameworks\/([^/]+)\/executors\/([^/]+)\/runs\/[^/]+$/;

function virtualPath({ framework, id }: Executor): string {
  return `/frameworks/${framework.id}/executors/${id}/runs/latest`;
}

/** The executor that runs in a sandbox. */
function executorIn(state: AgentState, sandbox: string): Executor | undefined {
  const match = RUN_AT_END.exec(sandbox);
  if (match === null) return undefined;
  const frameworkId = match[1] as FrameworkId;
  const executorId = match[2] as ExecutorId;
  const executor = state.frameworks.get(frameworkId)?.executors.get(executorId);
  if (executor === undefined || executor.state === 'TERMINATED') return undefined;
  const { directory } = executor;
  return sandbox === directory || sandbox === join(dirname(directory), 'latest') ? executor : undefined;
}

/** The persistent volumes of an executor and its active tasks. */
function volumesOf({ info, queued, launched }: Executor, workDir: string): Set<string> {
  const infos = [info, ...[...queued.values(), ...launched.values()].map((task) => task.info)];
  return volumeDirectories(
    workDir,
    infos.flatMap(({ resources = [] }) => resources),
  );
}

export function sandboxRoots({ state, workDir, logFile, folders }: SandboxRootsOptions): Roots {
  const logs: Root[] = logFile === undefined ? [] : LOG_PATHS.map((path) => [path, logFile]);
  return {
    find(path) {
      const isBelow = (root: string): boolean => path === root || path.startsWith(`${root}/`);
      const log = logs.find(([virtual]) => isBelow(virtual));
      if (log !== undefined) return log;
      // `..` would escape from a sandbox.
      if (path.split('/').includes('..')) return null;
      if (isBelow(workDir)) {
        const sandbox = SANDBOX.exec(path.slice(workDir.length))?.[0];
        return sandbox === undefined ? null : [`${workDir}${sandbox}`, `${workDir}${sandbox}`];
      }
      const run = RUN.exec(path)?.[0];
      if (run === undefined) return null;
      const places = agentDirectories(state, workDir).map((directory) => join(directory, run));
      const place = places.length > 1 ? places.find((one) => existsSync(one)) : places[0];
      return place === undefined ? null : [run, place];
    },
    viewOf: (sandbox) => folders?.viewOf(sandbox),
    linkedFrom(sandbox) {
      const executor = executorIn(state, sandbox);
      return executor === undefined ? [] : volumesOf(executor, workDir);
    },
    *all() {
      yield* logs;
      for (const { executors, completedExecutors } of allFrameworks(state)) {
        for (const executor of completedExecutors) yield [executor.directory, executor.directory];
        for (const executor of executors.values()) {
          yield [executor.directory, executor.directory];
          yield [virtualPath(executor), executor.directory];
        }
      }
    },
  };
}

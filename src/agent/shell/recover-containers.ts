/**
 * Opens the checkpoint and finds the executor processes of a former run. It decides what to recover, kills orphaned
 * containers, and rejects a corrupted checkpoint. Facts: `recover` of Mesos' agent and of its containerizer.
 */
import { dirname, join } from 'node:path';
import { MeteError } from '../../base/errors.js';
import type { FoundContainer } from '../../containers/container.js';
import { survivesHost } from '../../containers/launch/container-launcher.js';
import { endContainers, findContainers, STANDALONE } from '../../containers/processes/adopt.js';
import { type Containerizer, setupOf } from '../../containers/containerizer.js';
import { isAlive } from '../../containers/processes/process-watch.js';
import type { AgentInfo } from '../../protocol/messages/framework.js';
import type { CheckpointWrite } from '../../platform/storage/agent-store.js';
import { isDiskFull } from '../../platform/system/disk-space.js';
import { KEYS, processKey } from '../core/checkpoint.js';
import type { ReconfigurationPolicy } from '../core/config.js';
import { reconfigurationRefusal } from '../core/reconfiguration.js';
import { recoverAgent, type RecoveredAgent, type RecoveredExecutor } from '../core/recovered.js';
import type { AgentState } from '../core/state.js';
import type { ContainerId } from '../../protocol/schema/schema.js';
import { type CheckpointFiles, type CheckpointOptions, openCheckpointFiles } from './checkpoint-files.js';
import type { CommandHosts } from './command-hosts.js';
import type { Gone, Leftovers } from './executors.js';

export interface FormerRun {
  readonly store: CheckpointFiles;
  readonly recovered: RecoveredAgent;
  /** Whether the machine was rebooted since the agent last registered. */
  readonly rebooted: boolean;
  /** The present boot. */
  readonly bootId: string;
}

export interface FormerRunOptions extends Omit<CheckpointOptions, 'directory'> {
  /** Reject a partly corrupted checkpoint. */
  readonly strict: boolean;
  /** Called for each skipped part. */
  readonly damage: (error: string) => void;
}

const UNKNOWN_CONTAINER = 'Abnormal executor termination: unknown container';

/** Opens the checkpoint. Throws MeteError; with `strict` also if a part is corrupted. */
export async function openFormerRun(
  directory: string,
  { strict, damage, ...places }: FormerRunOptions,
): Promise<FormerRun> {
  const { bootId } = places;
  const store = await openCheckpointFiles({ directory, ...places });
  try {
    const all = recoverAgent(store.entries, store.unreadable);
    if (all.errors.length > 0 && strict) throw damaged(store.path, all.errors);
    for (const error of [...all.errors, ...store.cutOff]) damage(error);
    const rebooted = all.bootId !== null && all.bootId !== bootId;
    const recovered = await withoutForeignRuns(store, all);
    return { store, recovered: await noteBoot(store, recovered, bootId), rebooted, bootId };
  } catch (error) {
    await store.close();
    throw error;
  }
}

function damaged(path: string, errors: readonly string[]): MeteError {
  const more = errors.length > 1 ? ` (and ${errors.length - 1} more)` : '';
  return new MeteError('CHECKPOINT_CORRUPT', {
    field: 'checkpoint',
    value: path,
    reason: `${errors[0] ?? ''}${more}`,
    hint: 'start the agent with --no-strict to skip the corrupted parts, or move the directory of the file away',
  });
}

/** Run records without an agent id must not be recovered by a new agent. */
async function withoutForeignRuns(store: CheckpointFiles, recovered: RecoveredAgent): Promise<RecoveredAgent> {
  const { agentInfo, frameworks, operations } = recovered;
  if (agentInfo !== null || frameworks.length + operations.length === 0) return recovered;
  await forgetRun(store);
  return withoutRun(recovered);
}

/**
 * After a reboot no process of the former run exists, even if its pid does. An agent with an id records the new boot
 * only when it has registered (`checkpointAgent`), so that it can still change its settings after a failed start.
 */
async function noteBoot(store: CheckpointFiles, recovered: RecoveredAgent, bootId: string): Promise<RecoveredAgent> {
  if (recovered.bootId === bootId) return recovered;
  const boot: CheckpointWrite = { key: KEYS.boot, record: { type: 'BOOT', bootId } };
  const executors = recovered.frameworks.flatMap((framework) => framework.executors);
  const forget = executors.map(({ containerId }) => ({ key: processKey(containerId), record: null }));
  const awaitsRegistration = recovered.bootId !== null && recovered.agentInfo !== null;

  // On a full disk, the agent starts and removes old sandboxes. It stores the records before it registers.
  await store.commit(awaitsRegistration ? forget : [boot, ...forget])?.catch((error: unknown) => {
    if (!isDiskFull(error)) throw error;
  });
  const frameworks = recovered.frameworks.map((framework) => ({
    ...framework,
    executors: framework.executors.map((executor) => ({ ...executor, forked: null })),
  }));
  return { ...recovered, frameworks };
}

/** Deletes the agent's identity and run records. Reservations and volumes stay, since they belong to the machine. */
export async function forgetRun(store: CheckpointFiles): Promise<void> {
  const keys = [KEYS.agent, KEYS.drain, KEYS.frameworks, KEYS.operations, KEYS.runs];
  await store.commit(keys.map((key) => ({ key, record: null })));
}

/** Only reservations and volumes remain of a run that is not recovered. */
export function withoutRun(recovered: RecoveredAgent): RecoveredAgent {
  return { ...recovered, agentInfo: null, drainConfig: null, frameworks: [], operations: [] };
}

/**
 * The former id; null if there is none. With `anyPort` a changed port is ignored. Throws MeteError INVALID_ARGUMENT with
 * Mesos' text if a change violates the policy. The policy protects tasks, so it does not apply after a reboot.
 */
export function recoverableId(
  { store, recovered, rebooted }: FormerRun,
  policy: ReconfigurationPolicy,
  current: AgentInfo,
  anyPort: boolean,
): AgentInfo['id'] | null {
  const before = recovered.agentInfo;
  if (before === null) return null;
  const { port } = before;
  const now = anyPort && port !== undefined ? { ...current, port } : current;
  const refusal = reconfigurationRefusal(policy, before, now);
  if (refusal === null || rebooted) return before.id ?? null;

  const additive = policy === 'equal' ? ', add --reconfiguration-policy=additive if it only gained resources' : '';
  const hint = `${additive}, add --reconfiguration-policy=any to keep the tasks that still fit`;
  throw new MeteError('INVALID_ARGUMENT', {
    field: 'agent',
    value: before.id,
    reason: refusal,
    hint: `restore the former settings${hint}, or start it with --recover=none, which kills its executors; \
its checkpoint is ${store.path}`,
  });
}

/**
 * Finds the recovered executors in the command hosts and among the processes with sandboxes below `root`. Other
 * containers are killed before this resolves.
 */
export async function findLeftovers(
  state: AgentState,
  { recovered, rebooted }: FormerRun,
  root: string,
  hosts: CommandHosts,
  containerizers: readonly Containerizer[] = [],
): Promise<Leftovers> {
  const found = findContainers(root);
  const running = hosts.living().map((process) => process.containerId);
  const inHosts = new Set(rebooted ? [] : [...running, ...hosts.orphans()]);
  const alive: FoundContainer[] = [];
  const hosted: ContainerId[] = [];
  const gone: Gone[] = [];
  for (const executor of recovered.frameworks.flatMap((framework) => framework.executors)) {
    if (!state.recovering.has(executor.containerId)) continue;
    const isInEngine = executor.generated && survivesHost(setupOf(containerizers, executor.containerId));
    if (isInEngine || inHosts.has(executor.containerId)) {
      hosted.push(executor.containerId);
      continue;
    }
    const container = rebooted ? null : containerOf(executor, found);
    if (container !== null) {
      found.delete(executor.containerId);
      alive.push(container);
    } else {
      const message = executor.forked === null ? { message: UNKNOWN_CONTAINER } : {};
      gone.push({ containerId: executor.containerId, ...message });
    }
  }
  const standalone = findContainers(join(dirname(root), 'containers'), STANDALONE);
  await Promise.all([endContainers([...found.values(), ...standalone.values()]), hosts.sweep(new Set(hosted))]);
  return { alive, hosted, gone };
}

/** The recorded process, or, if the agent crashed before recording it, the one identified by its environment. */
function containerOf(
  { containerId, directory, forked }: RecoveredExecutor,
  found: ReadonlyMap<string, FoundContainer>,
): FoundContainer | null {
  if (forked === null) return found.get(containerId) ?? null;
  return isAlive(forked.pid, forked.startTicks) ? { containerId, directory, ...forked } : null;
}

/** The running containers of a former run. */
export function containersOf({ alive, hosted }: Leftovers): ReadonlySet<string> {
  return new Set([...alive.map(({ containerId }) => containerId), ...hosted]);
}

/**
 * Events and effects of an agent, in addition to those of every driver.
 *
 * Contract of the driver: `ConnectMaster` opens a connection and reports `MasterLinkOpened`, unless another
 * `ConnectMaster` has followed. Only the connection of the last attempt is used, so connections reach the master in the
 * order in which the agent uses them. If that attempt fails, it reports `MasterUnreachable`. `LaunchExecutor`
 * is answered by `ExecutorStarted` or `ExecutorFailedToStart`. Every started executor reports `ExecutorExited` once,
 * whatever the cause. A command task has no executor process: there `ExecutorStarted` has the process of the command.
 * `Exit` is the last effect.
 */
import type { DriverEffect, DriverEvent, LinkId } from '../../base/core.js';
import type { Resource } from '../../protocol/messages/common.js';
import type { CheckpointRecord } from '../../protocol/stored/checkpoint.js';
import type { FrameworkInfo } from '../../protocol/messages/framework.js';
import type {
  AgentCall,
  AgentEvent as AgentMessage,
  ExecutorCall,
  ExecutorEvent,
} from '../../protocol/messages/messages.js';
import type { Device } from '../../resources/devices.js';
import type { ContainerId, ExecutorId, FrameworkId } from '../../protocol/schema/schema.js';
import type { ExecutorInfo, Reason, TaskInfo } from '../../protocol/messages/task.js';

export type AgentEvent = DriverEvent<AgentMessage | ExecutorCall> | (OwnEvent & { readonly at: number });
export type EventOf<Type extends AgentEvent['type']> = Extract<AgentEvent, { type: Type }>;

export interface DiskPressure {
  readonly hasPressure: boolean;
  readonly freeBytes: number;
  readonly freeInodes: number;
}

type OwnEvent =
  /** A full disk keeps records from being stored, or no longer does. */
  | { readonly type: 'CheckpointStalled'; readonly isStalled: boolean }
  /** The address of the leading master, or null. */
  | { readonly type: 'MasterDetected'; readonly master: string | null }
  /** A connection to a master was opened. `master` is its address, compared to the leading one if given. */
  | { readonly type: 'MasterLinkOpened'; readonly link: LinkId; readonly master?: string }
  | { readonly type: 'MasterUnreachable' }
  /** The first event. After it the driver reports the executors of a former run. */
  | { readonly type: 'RecoveryBegan' }
  | {
      readonly type: 'ExecutorStarted';
      readonly containerId: ContainerId;
      readonly pid: number;
      /** Start time of its process in clock ticks. */
      readonly startTicks?: number;
    }
  | {
      readonly type: 'ExecutorFailedToStart';
      readonly containerId: ContainerId;
      readonly message: string;
      /** That of a shell, if its program cannot be started. */
      readonly exitCode?: number;
    }
  | {
      readonly type: 'ExecutorExited';
      readonly containerId: ContainerId;
      /** Wait status; -1 if unknown. */
      readonly status: number;
      /** The cause, if the driver knows more than the exit: a limit, a failed launch. */
      readonly reason?: Reason;
      readonly message?: string;
    }
  /** A container exceeded a limit. Its executor is killed and its tasks fail with this reason. */
  | {
      readonly type: 'ExecutorLimited';
      readonly containerId: ContainerId;
      readonly reason: Reason;
      readonly message: string;
    }
  /** The result of a check of the devices: the others work. */
  | { readonly type: 'DevicesChecked'; readonly devices: readonly Device[] }
  /** The disk of the work directory has become nearly full, or has space again. */
  | ({ readonly type: 'DiskPressureChanged' } & DiskPressure)
  /** A standalone container has these devices now. */
  | { readonly type: 'StandaloneDevices'; readonly containerId: string; readonly ids: readonly string[] }
  /**
   * An operator shuts the agent down. With `unregister` it also unregisters from the master for good; with
   * `keepExecutors` the executors of checkpointing frameworks keep running and wait for it.
   */
  | { readonly type: 'ShutdownRequested'; readonly unregister: boolean; readonly keepExecutors?: boolean };

/**
 * Writes or removes a checkpoint record; a key that ends with a slash removes everything below. The records of a turn
 * are written together, before its other effects are performed.
 */
export interface Checkpoint {
  readonly type: 'Checkpoint';
  readonly key: string;
  readonly record: CheckpointRecord | null;
}

export interface LaunchExecutor {
  readonly type: 'LaunchExecutor';
  readonly containerId: ContainerId;
  readonly frameworkId: FrameworkId;
  readonly executorId: ExecutorId;
  /** Its resources include those of its first tasks. */
  readonly executorInfo: ExecutorInfo;
  readonly frameworkInfo: FrameworkInfo;
  /** Absolute path of the sandbox. */
  readonly directory: string;
  /** All variables including those of the command. The driver sets PATH. */
  readonly environment: Readonly<Record<string, string>>;
  /** The user of the process; null: that of the agent. */
  readonly user: string | null;
  /** The command task of a generated executor. */
  readonly task: TaskInfo | null;
  /** Those of the executor and its first tasks; absent: none. */
  readonly devices?: readonly Device[];
  /** Whether its first tasks are a group with images or volumes: then it starts containers, with the agent's help. */
  readonly startsContainers?: boolean;
  /** Whether some of them have images. */
  readonly startsImages?: boolean;
}

export type AgentEffect =
  | DriverEffect<AgentCall | ExecutorEvent>
  | { readonly type: 'ConnectMaster'; readonly address: string }
  /** The ACLs of the cluster, in JSON, apply from now on, also after a restart; null: it has none. */
  | { readonly type: 'UseClusterAcls'; readonly acls: string | null }
  | { readonly type: 'RevokeCertificates'; readonly ids: readonly string[] }
  | LaunchExecutor
  | Checkpoint
  /** The tasks of the executor changed. `shrinks`: one ended. Only sent if containers are isolated. */
  | { readonly type: 'ResizeExecutor'; readonly containerId: ContainerId; readonly shrinks?: true }
  /** The devices of a running executor's tasks changed. Performed before tasks are sent. */
  | { readonly type: 'ConfineDevices'; readonly containerId: ContainerId }
  /** The executor got tasks with persistent volumes. Performed before they are sent. */
  | {
      readonly type: 'LinkVolumes';
      readonly executor: ExecutorInfo;
      /** Its sandbox. */
      readonly directory: string;
      readonly volumes: readonly Resource[];
    }
  /** Deletes the data of destroyed persistent volumes. */
  | { readonly type: 'RemoveVolumes'; readonly volumes: readonly Resource[] }
  /** Kills all processes of the container. */
  | { readonly type: 'DestroyExecutor'; readonly containerId: ContainerId }
  /**
   * `forGood`: the agent is unregistered or was removed by the master, so its id must not be reused. `keep` lists the
   * containers whose executors wait for the agent.
   */
  | {
      readonly type: 'Exit';
      readonly reason: string;
      readonly code: number;
      readonly forGood: boolean;
      readonly keep: readonly ContainerId[];
    };

export type Effects = AgentEffect[];

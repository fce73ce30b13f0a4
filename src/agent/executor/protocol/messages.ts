/**
 * Control messages between an agent and its command host, in addition to the messages of the executors. The peers may
 * be of different releases: fields are only added, and unknown messages are ignored.
 */
import type { ContainerSetup } from '../../../containers/containerizer.js';
import type { User } from '../../../containers/launch/users.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';

/** Environment variable with the directory of a command host; it turns `mete executor` into one. */
export const HOST_VARIABLE = 'METE_COMMAND_HOST';

/** Name of the socket in the directory of a host. */
export const HOST_SOCKET = 'socket';

/** The container of one command, created by the agent. */
export interface HostedContainer {
  readonly containerId: string;
  /** The sandbox. */
  readonly directory: string;
  /** The variables of the executor, which the command inherits. */
  readonly environment: Readonly<Record<string, string>>;
  /** Null: the user of the agent. */
  readonly user: User | null;
  /** Soft limit of open files; null: inherited from the host. */
  readonly openFiles: number | null;
  /** The `cgroup.procs` files of its control groups. */
  readonly entrances: readonly string[];
  /** The command line of this program, for the command `mete`. */
  readonly program?: readonly string[];
  /** How its processes are started; null or absent: as plain processes. */
  readonly setup?: ContainerSetup | null;
  /** It is Mesos' default executor, whose tasks have containers of their own. */
  readonly isDefault?: boolean;
}

/** The container of a task in a group. */
export interface NestedContainer {
  readonly setup: ContainerSetup | null;
  /** Absent: it shares the control groups of its executor. */
  readonly entrances?: readonly string[];
}

/** The process of a command; `pid` is 0 before it has started. */
export interface HostedProcess {
  readonly containerId: string;
  readonly pid: number;
  /** Start time; unique together with the pid. */
  readonly startTicks: number;
}

/** Data for the standard input of a command. */
export interface InputPart {
  /** The number of bytes before this part. */
  readonly position: number;
  readonly data: Uint8Array;
  /** No data follows. */
  readonly isLast: boolean;
}

export type MessageToHost =
  | { readonly type: 'HELLO'; readonly protocolVersion: number }
  /** Creates an executor, which subscribes on the channel. */
  | { readonly type: 'START'; readonly channel: number; readonly container: HostedContainer }
  /** Creates an executor for a command of a crashed host. `isRunning`: the agent has received TASK_RUNNING. */
  | {
      readonly type: 'TAKE_OVER';
      readonly channel: number;
      readonly container: HostedContainer;
      readonly task: TaskInfo;
      readonly isRunning: boolean;
    }
  /** Reconnects a restarted agent with an executor, which subscribes on the channel. */
  | { readonly type: 'ATTACH'; readonly channel: number; readonly containerId: string }
  | ({ readonly type: 'INPUT'; readonly containerId: string } & InputPart)
  /** Kills a command with all its descendants, and its executor. */
  | { readonly type: 'DESTROY'; readonly containerId: string }
  /** The answer to PREPARE. `error`: the container cannot be created. */
  | ({ readonly type: 'PREPARED'; readonly nestedId: string; readonly error?: string } & NestedContainer)
  /** The host exits after its last command. */
  | { readonly type: 'END' };

export type MessageFromHost =
  | {
      readonly type: 'HELLO';
      readonly protocolVersion: number;
      /** The running executors. */
      readonly containers: readonly HostedProcess[];
      /** Containers with commands of a crashed host. */
      readonly orphans: readonly string[];
    }
  /** The command was started; sent before TASK_RUNNING. */
  | ({ readonly type: 'STARTED' } & HostedProcess)
  /** Asks the agent to prepare the container of a task in a group. `directory`: its sandbox. */
  | {
      readonly type: 'PREPARE';
      readonly containerId: string;
      readonly nestedId: string;
      readonly task: TaskInfo;
      readonly directory: string;
    }
  /** The answer to INPUT, when the command can take more. Null: the command has ended, or reads no input. */
  | { readonly type: 'INPUT_TAKEN'; readonly containerId: string; readonly position: number | null }
  /** The last process of such a container has ended. */
  | { readonly type: 'RELEASE'; readonly containerId: string; readonly nestedId: string }
  /** The executor has exited, and no process of its container is left. */
  | { readonly type: 'EXITED'; readonly containerId: string; readonly status: number };

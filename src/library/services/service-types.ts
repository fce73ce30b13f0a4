/** Types of the services that a program starts. */
import type { LogFields, LogLevel } from '../../base/core.js';
import type { AGENT_SETTINGS } from '../../daemon/settings/agent-settings.js';
import type { GivenSettings } from '../../daemon/settings/given-settings.js';
import type { MASTER_SETTINGS } from '../../daemon/settings/master-settings.js';
import type { OperatorEvent } from '../../protocol/messages/operator.js';

export type LogListener = (level: LogLevel, text: string, fields?: LogFields) => void;

export interface ServiceOptions {
  /**
   * Receives each line of the log from `logLevel` on. Only with `logFormat` is the log written to standard error.
   */
  readonly onLog?: LogListener;
}

/** What changes in a cluster: agents, frameworks and tasks. */
export type ClusterEvent = Exclude<OperatorEvent, { readonly type: 'SUBSCRIBED' }>;

export interface MasterListeners extends ServiceOptions {
  /** Receives the events of the cluster, such as TASK_UPDATED, as in Mesos' operator API. */
  readonly onEvent?: (event: ClusterEvent) => void;
}

/**
 * The settings of `mete master` (docs/reference/configuration.md). Defaults differ: `ip` is 127.0.0.1, and without
 * `workDir` the cluster is temporary.
 */
export type StartMasterOptions = MasterListeners & GivenSettings<typeof MASTER_SETTINGS>;

/**
 * The settings of `mete agent` (docs/reference/configuration.md). Defaults differ: `ip` is 127.0.0.1, `port` any free
 * port, `workDir` a temporary directory that `close` removes, and the agent registers without delay.
 */
export type StartAgentOptions = ServiceOptions & GivenSettings<typeof AGENT_SETTINGS>;

export interface RunningService {
  /** `host:port` */
  readonly address: string;
  /** The address with http:// or https://. */
  readonly url: string;
  /** Resolves when the service has ended: with the reason if it ended by itself, with null after `close`. */
  readonly ended: Promise<string | null>;
}

export interface MasterService extends RunningService {
  /** Stops the master. Its connections and files are closed when the promise resolves. */
  close(): Promise<void>;
}

export interface AgentService extends RunningService {
  readonly workDir: string;
  /**
   * Stops the agent and its tasks. With `{ keepTasks: true }`, tasks of frameworks with checkpointing keep running and
   * wait for an agent with the same `workDir`.
   */
  close(how?: { readonly keepTasks?: boolean }): Promise<void>;
}

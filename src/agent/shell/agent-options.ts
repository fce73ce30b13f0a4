/** The settings with which an agent starts. */
import type { LogFunction } from '../../base/core.js';
import type { AccessOptions } from '../../platform/http/access.js';
import type { Resources } from '../../resources/resources.js';
import type { Transport, TransportLimits } from '../../platform/transport/transport.js';
import type { CgroupsOptions } from '../../containers/cgroups/cgroups.js';
import type { Containerizer } from '../../containers/containerizer.js';
import type { FetcherLimits } from '../../containers/sandbox/fetcher.js';
import type { ReloadFailures } from '../../platform/telemetry/typed-metrics.js';
import type { TlsIdentity } from '../../platform/tls/tls.js';
import type { MasterWatch } from '../../platform/ha/master-watch.js';
import type { AgentConfig } from '../core/config.js';
import type { AgentPlace } from './agent-info.js';
import type { AgentDevices } from './devices.js';
import type { NamedResources } from './resources.js';
import type { PortLimits } from './ports-watch.js';
import type { SandboxLimits } from './sandbox-watch.js';
import type { SandboxGcSettings } from './sandbox-gc.js';
import type { UidRange } from './task-users.js';
import type { Program } from './work-dir.js';

/** What to do with a former run: recover its executors, kill them and exit, or kill them and start as a new agent. */
type Recover = 'reconnect' | 'cleanup' | 'none';

/** Settings that the agent computes itself. */
type OwnConfig =
  | 'agentInfo'
  | 'resources'
  | 'workDir'
  | 'seed'
  | 'endpoint'
  | 'startMs'
  | 'recover'
  | 'isolates'
  | 'devices'
  | 'deniesDevices';

export interface AgentOptions extends AgentPlace {
  /** 0 selects a free port. */
  readonly port: number;
  /**
   * `host:port` of the master, `file://` and the path of a file that contains it, or a watch of the leader election,
   * which the caller closes.
   */
  readonly master: string | MasterWatch;
  readonly workDir: string;
  /** Directory for records that must not survive a reboot; default `defaultRuntimeDir()`. */
  readonly runtimeDir?: string | undefined;
  /** Resources; kinds that are not named are detected. A kind can be zero (`cpus:0`). */
  readonly resources?: Resources | NamedResources;
  readonly transport: Transport;
  /** Transport for connections to the master, if different. */
  readonly transportToMaster?: Transport;
  /** The certificates of the transports, for downloads from the master. */
  readonly tls?: TlsIdentity | null;
  /** The identity with which an agent without configured certificates listens. */
  readonly issuedTls?: TlsIdentity | undefined;
  /** Whether other machines may connect in clear text; default: true. */
  readonly allowsClearText?: boolean;
  readonly reloadFailures?: ReloadFailures | undefined;
  readonly fetcherLimits?: Partial<FetcherLimits>;
  /** Authentication and authorization over HTTP and of executors; absent: everything is permitted. */
  readonly access?: AccessOptions;
  readonly limits?: Partial<TransportLimits>;
  /** Uids for the tasks of principals or roles; `core.taskUsersBy` says which of them replace root. */
  readonly taskUids?: UidRange | undefined;
  /** Directory with the secrets that tasks may reference; absent: none. */
  readonly secretDir?: string | undefined;
  /** The command line of this program, used to launch executors. */
  readonly program: Program;
  /** Cgroup isolation, in a directory shared by the agents of the machine; absent: none. */
  readonly isolation?: CgroupsOptions | undefined;
  /** The same for containers with images. */
  readonly imageIsolation?: CgroupsOptions | undefined;
  readonly sandboxLimits?: SandboxLimits | undefined;
  readonly portLimits?: PortLimits | undefined;
  /** They determine the amounts of their resources; absent: none. */
  readonly devices?: AgentDevices | undefined;
  /** In order of preference; absent: only `mesos`, without images. */
  readonly containerizers?: readonly Containerizer[];
  /**
   * Settings of the core: timeouts, limits, executorEnvironment, capabilities. `version` is the Mesos version it
   * reports.
   */
  readonly core: Omit<AgentConfig, OwnConfig>;
  /** What to do with a former run; default `reconnect`. */
  readonly recover?: Recover;
  /** Whether to reject a partly corrupted checkpoint (default) or to skip the corrupted parts. */
  readonly strict?: boolean;
  /** Garbage collection of sandboxes. */
  readonly gc?: SandboxGcSettings;
  /** With less free space the agent gets no new tasks; absent: it depends on the size of the disk. */
  readonly minFreeDiskBytes?: number | undefined;
  /** Removes unused images but those with these names; absent: the agent has no image store. */
  readonly pruneImages?: ((excluded: readonly string[]) => Promise<unknown>) | undefined;
  /** Whether SIGUSR1 unregisters and stops the agent, as in Mesos; default true. */
  readonly handlesSignals?: boolean;
  /** Version of this program. */
  readonly version: string;
  /** The log file, served over HTTP as `/slave/log`. */
  readonly logFile?: string | undefined;
  readonly log: LogFunction;
  /** Receives the ids of the certificates that the master has revoked. */
  readonly onRevoked?: (ids: readonly string[]) => void;
  /** The core threw an exception, which is a bug. The process should exit. */
  readonly onDefect: (error: unknown) => void;
  /** The boot id of the machine; default: that of the system. */
  readonly bootId?: string;
  /** Called before each step of a turn, for crash tests. */
  readonly onStep?: (step: string) => void;
}

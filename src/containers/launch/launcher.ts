/**
 * The interface of launchers. A launcher starts processes, signals them, and keeps their exit statuses until the caller
 * acknowledges them; it has no policy. Implementations: a native process that outlives its client (native-launcher.ts),
 * and Node's `spawn` where that cannot run (spawn-launcher.ts).
 */
import type { Excess } from '../cgroups/cgroup-files.js';
import type { Signal } from '../processes/signals.js';
import type { ImageHealthCheck } from '../oci/image-health-check.js';
import type { Child } from './child.js';
import type { NetworkInfos } from '../../protocol/messages/container.js';

/** A process to start, as leader of a new session and process group. */
export interface Launch extends Child {
  /**
   * Identifies the process until its end is acknowledged: until then another start with this id returns the same
   * process. At most 1,000 bytes.
   */
  readonly id: string;
  /** A named pipe that another process holds open for writing; absent: standard input is empty. */
  readonly stdin?: string | undefined;
  /** Files to append standard output and error to; absent: output is discarded. Links and pipes are rejected. */
  readonly stdout?: string | undefined;
  readonly stderr?: string | undefined;
  /**
   * The program starts the process in the background, writes its pid to this file and exits with status 0. Only for
   * launchers with `followsPidFiles`.
   */
  readonly pidFile?: string | undefined;
  /** Options of an overlay that is mounted at `rootfs` in the working directory for this process only; needs root. */
  readonly overlay?: string | undefined;
}

/** Separates the id of a task from the number of its check in the ids of processes. */
export const CHECK_SUFFIX = '#check-';

/**
 * A started process. Its members are the process and all processes that it has started, also in other sessions: they
 * are identified by descent, session and the variable METE_TASK_ID, which is set to the id if the environment lacks it.
 */
export interface LaunchedProcess {
  readonly id: string;
  /** Also the id of its session and process group. */
  readonly pid: number;
  /** The start time, which with `pid` identifies the process. 0 if the system does not report it. */
  readonly startTicks: number;
  /** The networks of its container; absent or empty: that of this machine. */
  readonly networkInfos?: NetworkInfos;
  /** HEALTHCHECK of its image; absent: none. */
  readonly healthCheck?: ImageHealthCheck | undefined;
  /** What the tag `latest` of its image stood for. */
  readonly imageDigest?: string | undefined;
  /**
   * Resolves to the wait status (wait-status.ts) when the process itself has exited; other members may still run. After
   * a crash of the launcher it may be UNKNOWN_STATUS. Never rejects; stays pending after `Launcher.close`.
   */
  readonly ended: Promise<number>;
  /** Resolves after `ended`, when no member runs. Never rejects; stays pending after `Launcher.close`. */
  readonly gone: Promise<void>;
  /** After `ended`: the memory limit because of which the kernel killed it; null: another end. Absent: unknown. */
  exceeded?(): Promise<Excess | null>;
  /** After `gone`: bytes of its output that could not be written, since the disk was full. Absent: none. */
  missingOutput?(): number | 'some';
  /** Sends a signal to all members, or to the process alone. No effect after they have exited. */
  signal(name: Signal, target?: 'members' | 'process'): void;
  /** Kills all members; resolves with `gone`. */
  destroy(): Promise<void>;
  /** After `ended`: the launcher forgets the process and kills members that still run. */
  acknowledge(): void;
}

export interface Launcher {
  /** Whether processes may start in the background (`Launch.pidFile`); absent: no. */
  readonly followsPidFiles?: boolean;
  /** Whether it can start the runner of ranges (range-runner.ts); absent: no. */
  readonly runsRanges?: boolean;
  /** Whether `processes` may lack running ones: to find one, start it again with its id. Absent: no. */
  readonly findsByStart?: boolean;
  /** Running processes and those whose end is not acknowledged, including those of previous clients. */
  processes(): readonly LaunchedProcess[];
  /**
   * Starts a process. Rejects with MeteError NOT_AVAILABLE if that fails; `cause` has the `code` of the system error
   * (ENOENT, EACCES, …).
   */
  start(launch: Launch): Promise<LaunchedProcess>;
  /** Disconnects; processes keep running. */
  close(): void;
}

export interface LauncherOptions {
  /** The runtime directory of the launcher, created if missing. Only the user of this process may write there. */
  readonly directory: string;
  readonly log: (text: string) => void;
}

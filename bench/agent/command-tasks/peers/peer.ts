/** What is measured of a program that runs commands. */

export interface Peer {
  /** Name in the table. */
  readonly title: string;
  /** Commands in each run: more where a command takes less time. */
  readonly commands: number;
  /** Installs it below a directory and returns its version. Throws with the reason if that is impossible. */
  readonly install?: (directory: string) => string;
  /** Starts it in an isolated environment whose processes are killed afterwards; `directory` is that of `install`. */
  readonly start: (directory: string, workDirectory: string) => Promise<RunningPeer>;
}

export interface RunningPeer {
  /** Runs `true` as separate tasks; resolves to the wall time in milliseconds. Rejects unless all exit with 0. */
  run(commands: number): Promise<number>;
  /** Milliseconds from the start of a new client until the one command that it submits has ended. */
  submitOne?(): Promise<number>;
}

/** The result of one run. */
export interface Sample {
  readonly commandMs: number;
  readonly cpuMs: number;
  readonly latencyMs: number | null;
}

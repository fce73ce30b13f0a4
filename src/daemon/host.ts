/** The process in which a master or an agent starts: that of a command, or of a user's program. */
export interface Host {
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** How to start mete again: the executable, and the arguments before the command. */
  readonly self: { readonly execPath: string; readonly args: readonly string[] };
}

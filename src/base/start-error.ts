/** Errors for a program that cannot be started. They carry the exit code that a shell would report. */

/** Adds the exit code to an error, if there is one. */
export function withExitCode<E extends Error>(error: E, exitCode: number | undefined): E {
  return exitCode === undefined ? error : Object.assign(error, { shellExitCode: exitCode });
}

/** The exit code of an error of `withExitCode`, as a field; no field for other errors. */
export function exitOfError(error: unknown): { readonly exitCode?: number } {
  const exitCode = (error as { readonly shellExitCode?: number } | null | undefined)?.shellExitCode;
  return exitCode === undefined ? {} : { exitCode };
}

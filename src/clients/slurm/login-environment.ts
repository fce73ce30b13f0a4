/** `--get-user-env`: the variables of a login shell. All machines share the user's files, so it runs on this one. */
import { spawnSync } from 'node:child_process';
import { callerEnvironment } from '../cli/jobs/caller-environment.js';
import type { Environment } from './environment.js';
import { SlurmError } from './errors.js';

/** Slurm's default for the same step. */
const TIMEOUT_SECONDS = 120;
const LOGIN_PATH = '/usr/local/bin:/usr/bin:/bin';
/** Startup files may print text before it. */
const MARK = '--mete-login-environment--';

/** Throws SlurmError. */
export function loginEnvironment({ HOME, USER, LOGNAME, SHELL = '/bin/sh' }: Environment): Record<string, string> {
  const { stdout, status, error } = spawnSync(SHELL, ['-c', `echo ${MARK}; /usr/bin/env -0`], {
    // A dash before its name makes any shell a login shell; csh takes -l only as its sole argument.
    argv0: `-${SHELL.replace(/.*\//, '')}`,
    env: { HOME, USER, LOGNAME, SHELL, PATH: LOGIN_PATH },
    stdio: ['ignore', 'pipe', 'ignore'],
    encoding: 'utf8',
    timeout: TIMEOUT_SECONDS * 1000,
  });
  if (status !== 0 || !stdout.includes(MARK)) {
    const reason = error?.message ?? `it has exited with ${status} before it printed its variables`;
    throw new SlurmError(`--get-user-env: the login shell ${SHELL} has failed: ${reason}`);
  }

  const variables: Record<string, string> = {};
  for (const pair of stdout.slice(stdout.indexOf(MARK) + MARK.length + 1).split('\0')) {
    const at = pair.indexOf('=');
    if (at > 0) variables[pair.slice(0, at)] = pair.slice(at + 1);
  }
  return callerEnvironment(variables);
}

/**
 * Clients start a program as `sh -c 'exec "$@"' sh PROGRAM…`, so that one that cannot be started has the message and
 * the status of a shell, 126 or 127, on agents of any version. The shell doubles the cost of a start. So the program is
 * tried directly, and the shell runs only if that fails.
 */
import { withFields } from '../../base/with-fields.js';
import { type Command, programOf } from './command.js';
import type { Launch, LaunchedProcess, Launcher } from './launcher.js';

const WRAPPER = ['sh', '-c', 'exec "$@"', 'sh'];

/** The number of arguments before the program that the shell would execute; 0 for other commands. */
export function wrapperLength(command: Command): number {
  const { program, argv } = programOf(command);
  const isWrapped = program === '/bin/sh' && WRAPPER.every((word, i) => argv[i] === word);
  return isWrapped && argv.length > WRAPPER.length ? WRAPPER.length : 0;
}

function startDirectly(launcher: Launcher, launch: Launch): Promise<LaunchedProcess> {
  const length = wrapperLength(launch.command);
  const words = programOf(launch.command).argv.slice(length);
  const [value] = words;
  if (length === 0 || value === undefined) return launcher.start(launch);
  // The shell would export PWD.
  const environment = withFields(launch.environment, { PWD: launch.directory });
  const direct = launcher.start({ ...launch, command: { shell: false, value, arguments: words }, environment });
  return direct.catch(() => launcher.start(launch));
}

/** The same launcher, which skips the shell where it can. Only for processes outside of containers. */
export function withDirectStarts(launcher: Launcher): Launcher {
  return {
    runsRanges: launcher.runsRanges ?? false,
    processes: () => launcher.processes(),
    start: (launch) => startDirectly(launcher, launch),
    close: () => launcher.close(),
  };
}

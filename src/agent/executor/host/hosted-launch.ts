/** How the command host starts the command of a container. */
import { outputIn } from '../../../containers/sandbox/log-folder.js';
import type { HostedContainer } from '../protocol/messages.js';
import { type Command, commandOf } from '../../../containers/launch/command.js';
import { INPUT_VARIABLE } from '../../../containers/launch/command-variables.js';
import { loginVariables } from '../../../containers/launch/login-variables.js';
import { withRlimits } from '../../../containers/launch/rlimits.js';
import { commandInImage } from '../../../containers/oci/image-command.js';
import { environmentIn } from '../../../containers/oci/image-executor.js';
import { isOciSetup } from '../../../containers/oci/setup.js';
import type { Launch } from '../../../containers/launch/launcher.js';
import type { CommandInfo } from '../../../protocol/messages/common.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import { environmentOfTask } from '../command-task.js';

/**
 * The command `mete`, as of the driver of a detached module, is started directly: the script of that name cannot be
 * executed on disks that are mounted noexec, or below directories that the user cannot enter.
 */
function ownCommand(info: CommandInfo = {}, program: readonly string[] | undefined): Command {
  const [execPath, ...args] = program ?? [];
  if (info.shell !== false || info.value !== 'mete' || execPath === undefined) return commandOf(info);
  return { shell: false, value: execPath, arguments: [execPath, ...args, ...(info.arguments ?? []).slice(1)] };
}

/** Whether the client sends standard input for the command. */
export function hasInput({ command }: TaskInfo): boolean {
  return command?.environment?.variables?.some(({ name }) => name === INPUT_VARIABLE) === true;
}

export function launchOf(info: TaskInfo, container: HostedContainer, openFiles: number | null): Launch {
  const { containerId, directory, environment, user, entrances } = container;
  const setup = container.setup && isOciSetup(container.setup) ? container.setup : null;
  const usual = container.setup ? {} : loginVariables(user, directory);
  const inherited = setup === null ? Object.assign(usual, environment) : environmentIn(setup, environment);
  const variables = environmentOfTask(info, inherited, containerId, setup?.sandbox ?? directory);
  delete variables[INPUT_VARIABLE];
  const { program } = container;
  // Those of Docker containers have limits from the engine.
  const limited = container.setup ? undefined : info.container;
  const { stdout, stderr } = outputIn(directory);
  return {
    id: containerId,
    command:
      setup === null
        ? withRlimits(ownCommand(info.command, program), limited)
        : commandInImage(info.command ?? {}, setup.image),
    directory,
    environment: variables,
    user,
    openFiles,
    entrances,
    stdout,
    stderr,
  };
}

/**
 * Resource limits of processes without an image, as of Mesos' isolator `posix/rlimits`. The program prlimit of
 * util-linux sets them as the user of the task, so only root can raise those of the agent.
 */
import type { ContainerInfo } from '../../protocol/messages/container.js';
import { rlimitsOf, UNLIMITED } from '../oci/rlimits.js';
import { NAMED } from './child.js';
import { type Command, programOf } from './command.js';

const PRLIMIT = '/usr/bin/prlimit';

const valueOf = (limit: number): string => (limit === UNLIMITED ? 'unlimited' : String(limit));

/** The command with the limits of RLimitInfo. Throws for invalid limits, with a text for the framework. */
export function withRlimits(command: Command, container: ContainerInfo | undefined): Command {
  const limits = rlimitsOf(container?.rlimitInfo);
  if (limits.length === 0) return command;
  const flags = limits.map(({ type, soft, hard }) => {
    return `--${type.replace('RLIMIT_', '').toLowerCase()}=${valueOf(soft)}:${valueOf(hard)}`;
  });
  const {
    program,
    argv: [name = program, ...rest],
  } = programOf(command);
  const run = name === program || command.shell ? [program, ...rest] : [...NAMED, name, program, ...rest];
  return { shell: false, value: PRLIMIT, arguments: [PRLIMIT, ...flags, '--', ...run] };
}

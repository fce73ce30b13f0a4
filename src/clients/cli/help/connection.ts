/** `mete help connection`: the one place that explains the flags for connection, credentials and TLS. */
import type { Command } from 'commander';
import { RUN_SETTINGS } from '../../../daemon/settings/run-settings.js';
import { CONTEXT_FLAG } from '../client-flags.js';
import { withSettings } from '../settings-flags.js';
import { CONNECTION_COMMAND, isConnectionFlag } from './format.js';

export function addConnectionHelp(program: Command): void {
  const command = program
    .command(CONNECTION_COMMAND, { hidden: true })
    .description(
      'the flags with which commands find the master, authenticate and use TLS. The help of a command names those ' +
        'that it has. docs/start/command-line.md says which source of a value wins; docs/operate/security.md sets ' +
        'up TLS.',
    )
    .option(...CONTEXT_FLAG)
    .action(() => command.outputHelp());

  withSettings(command, RUN_SETTINGS);
  for (const option of command.options) option.hideHelp(!isConnectionFlag(option));
}

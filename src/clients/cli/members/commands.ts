/** `mete invite`, `mete join`, `mete members`, `mete revoke` and `mete ui`: who belongs to a cluster. */
import { type Command, Option } from 'commander';
import { duration } from '../../../platform/settings/value-types.js';
import { type ChangeFlags, JSON_CHANGES } from '../changes.js';
import { type ClientFlags, type ShowFlags, withClientFlags } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { withOutput } from '../output-format.js';
import { flagReader } from '../settings-flags.js';
import type { JoinFlags } from './join.js';
import type { InviteFlags } from './members.js';

export function addMemberCommands(program: Command, context: CommandContext): void {
  withClientFlags(program.command('invite'))
    .description('print the command with which a user or a machine joins the cluster')
    .argument('[name]', 'the principal of the user, operator or reader')
    .addOption(new Option('--agent', 'admit any number of machines as agents').conflicts(['operator', 'reader']))
    .addOption(new Option('--operator', 'admit an operator, who may do everything').conflicts('reader'))
    .option('--reader', 'admit a reader of the cluster and its metrics, such as Prometheus')
    .option('--ttl <duration>', 'how long the token lasts (default: 24hrs)', flagReader(duration({ min: 1 }), '--ttl'))
    .option('--json', 'print the token, the address and the end of the token as JSON')
    .action(async (name: string | undefined, flags: InviteFlags) => {
      await (await import('./members.js')).invite(name, flags, context);
    });
  program
    .command('join')
    .description('join a cluster with an invitation, and use it from now on')
    .argument('<master>', 'host:port of the master')
    .argument('[token]', 'the token of the invitation (default: $METE_TOKEN)')
    .option('--token-file <path>', 'file that contains the token')
    .option('--name <name>', 'name of the context to save (default: PRINCIPAL@HOST)')
    .option(...JSON_CHANGES)
    .action(async (master: string, token: string | undefined, flags: JoinFlags) => {
      await (await import('./join.js')).join(master, token, flags, context);
    });
  withOutput(withClientFlags(program.command('members')), context)
    .description('list the users and machines that have joined, and the open invitations')
    .action(async (flags: ShowFlags) => {
      await (await import('./members.js')).listMembers(flags, context);
    });
  withClientFlags(program.command('revoke'))
    .description('remove users or machines from the cluster, or end their invitations')
    .argument('<name...>', "names in mete members, or hostnames of agents; '*' ends the tokens for agents")
    .option(...JSON_CHANGES)
    .action(async (names: string[], flags: ChangeFlags) => {
      await (await import('./members.js')).revoke(names, flags, context);
    });
  withClientFlags(program.command('ui'))
    .description('print a link that opens the web UI and signs the browser in')
    .action(async (flags: ClientFlags) => {
      await (await import('./members.js')).printSignInLink(flags, context);
    });
}

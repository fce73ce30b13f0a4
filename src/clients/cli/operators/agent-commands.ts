/** The verbs of `mete agent`: without one, it runs an agent. */
import type { Command } from 'commander';
import { duration } from '../../../platform/settings/value-types.js';
import { type ChangeFlags, JSON_CHANGES } from '../changes.js';
import { type ClientFlags, withClientFlags } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { flagReader } from '../settings-flags.js';
import type { DrainFlags } from './agents.js';
import type { GiveUpFlags, ResolveFlags } from './give-up.js';

const YES = ['-y, --yes', 'do not ask before volumes are given up'] as const;

/** With the flags that precede the verb: `mete agent --master M drain A`. */
function withOuter<F extends ClientFlags>(flags: F, command: Command): F {
  const outer = command.parent?.opts<ClientFlags>() ?? {};
  const names = ['master', 'credential', 'tlsCa', 'tlsCert', 'tlsKey', 'tlsVerify'] as const;
  const given = names.flatMap((name) => (outer[name] === undefined ? [] : [[name, outer[name]] as const]));
  return { ...Object.fromEntries(given), ...flags };
}

export function addAgentVerbs(agent: Command, context: CommandContext): void {
  agent.enablePositionalOptions();
  const verb = (name: string, description: string): Command =>
    withClientFlags(agent.command(name).description(description))
      .argument('<agent...>', 'its id, also without the prefix of the master (S12), or its hostname')
      .option('--dry-run', 'print what would be done')
      .option(...JSON_CHANGES);
  verb('drain', 'move the services of an agent, kill its other tasks, and launch no new ones on it')
    .option(
      '--max-grace-period <duration>',
      'upper bound of the time between SIGTERM and SIGKILL of a task, and of the time that services get to move',
      flagReader(duration(), '--max-grace-period'),
    )
    .option('--mark-gone', 'then mark the agent as gone: its volumes are given up, and it can never reregister')
    .option(...YES)
    .option('--no-wait', 'do not wait until the tasks have ended')
    .action(async (texts: string[], flags: DrainFlags, command: Command) => {
      const { drainAgents } = await import('./agents.js');
      await drainAgents(texts, withOuter(flags, command), context);
    });
  verb(
    'mark-gone',
    'give up an agent that is lost for good, with its volumes: its tasks count as ended, and it can never reregister',
  )
    .option(...YES)
    .action(async (texts: string[], flags: GiveUpFlags, command: Command) => {
      const { markAgentsGone } = await import('./give-up.js');
      await markAgentsGone(texts, withOuter(flags, command), context);
    });
  withClientFlags(agent.command('resolve').description('decide about a copied agent, or one of another cluster'))
    .argument('<agent>', 'its id, also without the prefix of the master (S12), or its hostname')
    .requiredOption(
      '--keep <host>',
      'the machine with the right data: its hostname, IP address or HOST:PORT, or current for the one that has the id',
    )
    .option('--take-cluster-id', "admit all agents of that machine's cluster, and refuse those of the present one")
    .option('--force', 'also if that gives up a volume that no other connected machine has')
    .option(...YES)
    .option(...JSON_CHANGES)
    .action(async (text: string, flags: ResolveFlags, command: Command) => {
      const { resolveAgent } = await import('./give-up.js');
      await resolveAgent(text, withOuter(flags, command), context);
    });
  verb('deactivate', 'offer no resources of an agent; its tasks keep running').action(
    async (texts: string[], flags: ChangeFlags, command: Command) => {
      const { changeAgents } = await import('./agents.js');
      await changeAgents('deactivate', texts, withOuter(flags, command), context);
    },
  );
  verb('reactivate', 'cancel a drain, and offer the resources of a drained or deactivated agent again')
    .alias('undrain')
    .action(async (texts: string[], flags: ChangeFlags, command: Command) => {
      const { changeAgents } = await import('./agents.js');
      await changeAgents('reactivate', texts, withOuter(flags, command), context);
    });
}

/** `mete replay`: replays the journal of a master, to step through it, compare it or explain offers. */
import type { Command } from 'commander';
import { ENGINE_SETTINGS } from '../../../daemon/settings/common-settings.js';
import { integer, PORT } from '../../../platform/settings/value-types.js';
import type { ReplayFlags } from './replay.js';
import { withSettings } from '../settings-flags.js';
import type { CommandContext } from '../context.js';

const NUMBER = integer({ min: 1, max: Number.MAX_SAFE_INTEGER });

export function addReplayCommand(program: Command, context: CommandContext, done: (code: number) => void): void {
  const command = program.command('replay');
  const number = (flag: string) => (text: string) => NUMBER.read(text, flag);
  withSettings(command, ENGINE_SETTINGS)
    .summary("replay a master's journal")
    .description("replay a master's journal: step through events, compare engines or versions, explain offers")
    .argument('<journal>', 'file written by mete master --journal')
    .option('--step', 'show each event with its effects and state changes')
    .option('--from-event <n>', 'first event to show', number('--from-event'))
    .option('--to-event <n>', 'last event to show', number('--to-event'))
    .option('--at <time>', 'start at this time: 90secs (since the first event) or 2026-12-18T12:00:00Z')
    .option('--explain <offer|framework>', 'explain why an offer (O3) was made, or what a framework was offered')
    .option('--serve', 'serve the journal in the web UI, to move through time; --from-event and --at set the start')
    .option('--ip <address>', 'address to listen on with --serve (default: 127.0.0.1)')
    .option('--port <port>', 'port to listen on with --serve (default: any free port)', (text) =>
      PORT.read(text, '--port'),
    )
    .option('--insecure', 'with --serve: let other accounts and machines read the journal, too')
    .option('--diff <engines>', 'compare two engines, as native,typescript; print the first difference')
    .option('--against <file>', 'compare with another journal or file of digests; print the first difference')
    .option('--digests <file>', 'write digests of state and effects to this file, to compare versions of mete')
    .option(
      '--export <file>',
      'write a scenario for mete sim scenario or, if the file name ends in .csv, a trace for mete sim trace',
    )
    .option('--role-sorter <file>', 'the module, if the master had a sorter of your own for roles')
    .option('--framework-sorter <file>', 'the same for frameworks')
    .option('--every <n>', 'number of events per digest (default: 1000)', number('--every'))
    .action(async (journal: string, flags: ReplayFlags) => {
      const { replayJournal } = await import('./replay.js');
      done(await replayJournal(journal, flags, context));
    });
}

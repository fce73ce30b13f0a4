/** `mete history`: what ran, how it ended, and who used what. */
import type { Command } from 'commander';
import { GROUPINGS } from '../../columns/history.js';
import { type Prices, PRICES } from '../../../platform/settings/prices.js';
import { integer, oneOf, TEXT } from '../../../platform/settings/value-types.js';
import type { Grouping } from '../../../protocol/history-responses.js';
import type { JobView } from '../../../protocol/job-responses.js';
import { clientOf, type ShowFlags, withClientFlags } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { jobCalled, jobOfText, tasksRefusal } from '../lookup/job-tasks.js';
import type { MasterClient } from '../master-client.js';
import { OUTPUT_FORMATS, withOutput } from '../output-format.js';
import { collect, flagReader } from '../settings-flags.js';
import { readStates } from '../views/task-list.js';
import { type PeriodFlags, readPeriod } from './period.js';
import { type Format, hasTasksNamed, printTasks, printUsage, SHOWN_ROWS } from './print.js';

const FILTERS = ['role', 'user', 'framework', 'agent'] as const;

/** A busy master takes its time for millions of tasks. */
const TIMEOUT_MS = 300_000;

interface HistoryFlags extends ShowFlags, PeriodFlags, Partial<Record<(typeof FILTERS)[number], string>> {
  readonly by?: Grouping;
  readonly state?: readonly string[];
  readonly prices?: Prices;
  readonly limit?: number;
  readonly all?: boolean;
  readonly output?: string;
}

export function addHistoryCommand(program: Command, context: CommandContext): void {
  const command = program
    .command('history')
    .description('show what ran, how it ended, and who used what')
    .argument('[name]', 'only a job, or a task by its id or name')
    .option('--since <time>', "monday, yesterday, march, '2026-03-01 22:00', or 7d")
    .option('--until <time>', 'the same; a day or month means its beginning')
    .option('--by <group>', `sum up by ${GROUPINGS.join(', ')}`, flagReader(oneOf(GROUPINGS), '--by'))
    .option('--role <role>', 'only a role, and those below it')
    .option('--user <user>', 'only a principal; without authentication, a user')
    .option('--framework <framework>', 'only a framework: its id or name')
    .option('--agent <agent>', 'only an agent: its id, hostname or host:port')
    .option('--state <state>', 'only tasks in a state, such as failed; repeatable', collect)
    .option(
      '--prices <prices>',
      "per hour, as 'cpus:0.04;mem:0.005' (mem: 1 GB); default: those of the master",
      flagReader(PRICES, '--prices'),
    )
    .option(
      '--limit <n>',
      `maximum number of rows (default: ${SHOWN_ROWS} in a table, otherwise all)`,
      flagReader(integer({ min: 1 }), '--limit'),
    )
    .option('--all', 'no maximum, unless --limit sets one');
  withOutput(withClientFlags(command), context, 'print as JSON', [...OUTPUT_FORMATS, 'csv'])
    .addHelpText('after', '\nHours are those of allocated resources within the period; GB-H is memory.')
    .action((name: string | undefined, flags: HistoryFlags) => showHistory(name, flags, context));
}

function parametersOf(name: string | undefined, flags: HistoryFlags): Record<string, string> {
  const { sinceMs, untilMs } = readPeriod(flags, Date.now());
  const parameters: Record<string, string> = {};
  if (sinceMs > 0) parameters['since'] = String(sinceMs / 1000);
  if (untilMs < Infinity) parameters['until'] = String(untilMs / 1000);
  if (name !== undefined) parameters['name'] = TEXT.read(name, 'name');
  for (const filter of FILTERS) {
    if (flags[filter] !== undefined) parameters[filter] = TEXT.read(flags[filter], `--${filter}`);
  }
  if (flags.state !== undefined) parameters['state'] = readStates(flags.state);
  if (flags.prices !== undefined) parameters['prices'] = PRICES.print(flags.prices);
  return parameters;
}

function formatOf({ json, output }: HistoryFlags, { terminal }: CommandContext): Format {
  if (json === true) return 'json';
  return output === 'csv' ? 'csv' : terminal.isTerminal ? 'table' : 'lines';
}

/** The job whose number or display name the user has given. Tasks with that very name come first. */
async function jobBehind(request: MasterClient, text: string): Promise<JobView | null> {
  const job = await jobCalled(request, text).catch(() => null);
  return job === null || (await hasTasksNamed(request, text)) ? null : job;
}

async function showHistory(name: string | undefined, flags: HistoryFlags, context: CommandContext): Promise<void> {
  const parameters = parametersOf(name, flags);
  const format = formatOf(flags, context);
  // An export that silently lacks rows would give a wrong bill.
  const limit = flags.limit ?? (format === 'table' && flags.all !== true ? SHOWN_ROWS : Infinity);
  const request = clientOf(flags, context, '--master', undefined, TIMEOUT_MS);
  const named = name === undefined ? null : await jobOfText(request, name);
  const called = name === undefined || named !== null ? null : await jobBehind(request, name);
  const meant = named ?? called;
  const refusal = meant === null ? null : tasksRefusal(meant);
  if (refusal !== null) throw refusal;

  if (called !== null) {
    parameters['name'] = called.name;
    context.err(`mete: showing job ${called.name}`);
  }

  const job = { request, parameters, format, limit, context };
  const notes = await (flags.by === undefined ? printTasks(job) : printUsage(job, flags.by));
  for (const note of notes) context.err(`mete: ${note}`);
}

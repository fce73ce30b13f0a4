/** `mete demo`, `mete bench` and `mete version`: the allocator alone, and the engine available on this machine. */
import type { Command } from 'commander';
import { counted } from '../../../base/counted.js';
import { invalid } from '../../../base/errors.js';
import { chooseEngine } from '../../../allocator/native/create-engine.js';
import type { Fields } from '../../../base/fields.js';
import { chooseTransport } from '../../../platform/transport/choose-transport.js';
import { loadUwsLibrary } from '../../../platform/transport/load-uws.js';
import { tenthOf } from '../../../sim/in-use/workload.js';
import { demonstrateCycle } from './demo-cycle.js';
import { demonstrateDrf } from './demo-drf.js';
import { demonstrateInUse } from './demo-in-use.js';
import { ROUGH_NOTE } from './demo-warm-run.js';
import { ENGINE_SETTINGS, TRANSPORT_SETTINGS } from '../../../daemon/settings/common-settings.js';
import { type ClientFlags, withClientFlags } from '../client-flags.js';
import { printClusterVersions } from '../cluster-versions.js';
import { engineOf, engineOfFlags } from '../engine-flags.js';
import { configOf, withSettings } from '../settings-flags.js';
import type { CommandContext } from '../context.js';
import { describeVersion } from '../version.js';

const VERSION_SETTINGS = { ...ENGINE_SETTINGS, transport: TRANSPORT_SETTINGS.transport };

type VersionFlags = Fields & ClientFlags & { readonly verbose?: boolean };

type DemoFlags = Fields & { agents: number; frameworks: number };

function sizeText({ agents, frameworks }: Pick<DemoFlags, 'agents' | 'frameworks'>): string {
  return `${counted(agents, 'agent')}, ${counted(frameworks, 'framework')}`;
}

function demonstrate(flags: DemoFlags, context: CommandContext): void {
  const { out } = context;
  const chosen = engineOfFlags(flags, context);
  const engines = [chosen];
  if (chosen.name === 'native') engines.push(chooseEngine('typescript'));
  out('Dominant resource fairness (DRF) step by step: two users share 9 CPUs and 18 GB.\n');
  out(demonstrateDrf(chosen.factory));

  const inUse = tenthOf(flags);
  out(`\nA cluster in use: ${sizeText(inUse)}; tasks of 500 sizes take ports.`);
  out('A round makes offers, launches tasks on a quarter of them, and ends other tasks.\n');
  out(demonstrateInUse(engines, inUse));

  const { agents, frameworks } = flags;
  out(`\nAllocation cycles: ${sizeText(flags)}; all offers are declined.\n`);
  out(demonstrateCycle(engines, { agents, frameworks }));
  out(`\n${ROUGH_NOTE}`);
}

function count(text: string): number {
  const value = Number(text);
  if (Number.isInteger(value) && value > 0 && value <= 100_000) return value;
  throw invalid('count', text, 'it is not a whole number from 1 to 100000', 'give a number in this range');
}

async function verboseVersion(flags: VersionFlags, context: CommandContext): Promise<string> {
  const config = configOf(VERSION_SETTINGS, { engine: flags['engine'], transport: flags['transport'] }, context);
  const engine = engineOf(config.engine, context);
  const transport = await chooseTransport(config.transport);
  const library = transport.transport.name === 'uws' ? loadUwsLibrary() : { reasons: [] };
  return describeVersion({ engine, transport, origin: 'origin' in library ? library.origin : null });
}

export function addAllocatorCommands(program: Command, context: CommandContext, done: (code: number) => void): void {
  program
    .command('bench')
    .description('benchmark the allocator and other parts; compare the native engine with the TypeScript engine')
    .helpOption(false)
    .allowUnknownOption()
    .argument('[args...]')
    .action(async (args: string[]) => {
      done(await context.bench(args));
    });
  withSettings(program.command('demo'), ENGINE_SETTINGS)
    .summary('demonstrate the allocator')
    .description('demonstrate the allocator: DRF step by step, then a cluster in use and large cycles on both engines')
    .option('--agents <n>', 'number of agents in the large cycles; the cluster in use has a tenth', count, 10_000)
    .option(
      '--frameworks <n>',
      'number of frameworks in the large cycles; the cluster in use has a tenth',
      count,
      1_000,
    )
    .action((flags: DemoFlags) => {
      demonstrate(flags, context);
    });
}

export function addVersionCommand(program: Command, context: CommandContext): void {
  withClientFlags(withSettings(program.command('version'), VERSION_SETTINGS))
    .summary('print the version')
    .description('print the version, and those of master and agents if flags, METE_MASTER or a context name a cluster')
    .option('--verbose', 'also print the allocation engine, Node version, platform and transport')
    .action(async (flags: VersionFlags) => {
      context.out(flags.verbose === true ? await verboseVersion(flags, context) : describeVersion(null));
      await printClusterVersions(flags, context);
    });
}

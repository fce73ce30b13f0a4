/** Implements `mete replay`: replays journals, compares engines and versions, and explains offers. */
import type { EngineFactory } from '../../../allocator/engine/engine.js';
import { invalid, MeteError } from '../../../base/errors.js';
import { packageVersion } from '../../../base/package-folder.js';
import { isSorterModule, type Sorters } from '../../../daemon/settings/sorters.js';
import { duration } from '../../../platform/settings/value-types.js';
import { readTextFile } from '../../../platform/settings/text-file.js';
import { chooseEngine } from '../../../allocator/native/create-engine.js';
import { openJournal, type TornTail } from '../../../platform/runner/journal-reader.js';
import { replay } from '../../../platform/runner/replay.js';
import { compareEngines, compareJournals, type Comparison } from '../../../sim/replay/compare.js';
import { compareDigests, digestsOf, intervalOf } from '../../../sim/replay/digests.js';
import { explainOffers } from '../../../sim/replay/explain.js';
import { exportScenario } from '../../../sim/replay/export.js';
import { exportTrace } from '../../../sim/replay/export-trace.js';
import { type JournalReplay, openReplay } from '../../../sim/replay/journal-replay.js';
import { createReplayStepper, type ReplayStepper } from '../../../sim/replay/replay-stepper.js';
import { masterTarget, type ReplayEngine } from '../../../sim/replay/replay-cores.js';
import { engineOfFlags } from '../engine-flags.js';
import { openJournalWithProgress, openReplayWithProgress } from './journal-progress.js';
import { loadReplaySorters, sortersLeftOut, warnAboutChangedSorters } from './journal-sorters.js';
import { warnAboutDifferences, warnAboutOtherRules } from './older-journal.js';
import { keysOf } from './keys.js';
import { serve } from '../../../daemon/lifecycle.js';
import { checkOutputs, writeOutput } from '../../../platform/storage/output-file.js';
import { flagReader } from '../settings-flags.js';
import { stepThrough } from './step-journal.js';
import { ExitCode, type CommandContext } from '../context.js';
import { parseTime } from '../moment.js';
import { printableCell } from '../table.js';

export interface ReplayFlags extends Readonly<Record<string, unknown>> {
  readonly step?: boolean;
  readonly fromEvent?: number;
  readonly toEvent?: number;
  readonly at?: string;
  readonly diff?: string;
  readonly against?: string;
  readonly digests?: string;
  readonly every?: number;
  readonly export?: string;
  readonly explain?: string;
  readonly roleSorter?: string;
  readonly frameworkSorter?: string;
  /** These two, loaded. */
  readonly sorters?: Sorters;
  readonly serve?: boolean;
  readonly ip?: string;
  readonly insecure?: boolean;
  readonly port?: number;
}

type Run = (path: string, flags: ReplayFlags, context: CommandContext) => number | Promise<number>;

const DEFAULT_EVERY = 1000;
const SPAN = duration();

/** Modes and their flags. The first match is used; `compatible` lists further flags that it allows. */
const MODES: readonly (readonly [flags: readonly (keyof ReplayFlags)[], run: Run, compatible?: readonly string[]])[] = [
  [['serve'], serveReplay, ['fromEvent', 'at']],
  [['explain'], explain, ['fromEvent', 'at']],
  [['diff'], diffEngines],
  [['against'], diffAgainst],
  [['digests'], writeDigests],
  [['export'], exportJournal],
  [['step', 'fromEvent', 'toEvent', 'at'], showSteps],
];

export async function replayJournal(path: string, flags: ReplayFlags, context: CommandContext): Promise<number> {
  const given = MODES.flatMap(([names]) => names).filter((name) => flags[name] !== undefined);
  const mode = MODES.find(([first]) => first.some((name) => given.includes(name)));
  const [names, run, compatible = []] = mode ?? [[], printDigests];
  if (given.some((name) => !names.includes(name) && !compatible.includes(String(name)))) {
    const reason = 'they cannot be combined';
    const hint = 'use one of them';
    throw invalid('flags', given.join(' '), reason, hint);
  }
  if (flags.serve !== true && (flags.ip !== undefined || flags.port !== undefined)) {
    const reason = 'it has no effect without --serve';
    const hint = 'add --serve';
    const [field, value] = flags.ip === undefined ? ['--port', flags.port] : ['--ip', flags.ip];
    throw invalid(field, value, reason, hint);
  }
  if (flags.every !== undefined && flags.digests === undefined) {
    const reason = 'it has no effect without --digests';
    throw invalid('--every', flags.every, reason, 'add --digests FILE');
  }
  checkOutputs({ '--export': flags.export, '--digests': flags.digests }, [path]);

  const sorters = await loadReplaySorters(flags, context);
  warnAboutChangedSorters(path, sorters, context);
  return run(path, { ...flags, sorters }, context);
}

function withSorters(factory: EngineFactory, { sorters = {} }: ReplayFlags): ReplayEngine {
  return Object.assign(factory.bind(null), { sorters });
}

function replayEngine(flags: ReplayFlags, context: CommandContext): { factory: ReplayEngine; name: string } {
  const { factory, name } = engineOfFlags(flags, context);
  const isCustom = isSorterModule(flags.roleSorter) || isSorterModule(flags.frameworkSorter);
  return { factory: withSorters(factory, flags), name: isCustom ? 'typescript' : name };
}

function warnAboutTornTail(torn: TornTail | null, context: CommandContext): void {
  if (torn === null) return;
  const { atByte, bytes, reason } = torn;
  context.err(`mete: ignored the last ${bytes} bytes, from offset ${atByte}: ${reason}`);
}

function printDigests(path: string, flags: ReplayFlags, context: CommandContext): number {
  const { factory, name } = replayEngine(flags, context);
  const reader = openJournalWithProgress(path);
  try {
    const { core, engine, program } = reader.header;
    context.out(`${path}: ${core} of mete ${program}, recorded with the ${engine} engine, replayed with ${name}`);
    const target = masterTarget(reader, factory);
    const result = replay(reader, () => target);
    context.out(`events   ${result.events}`);
    context.out(`effects  ${result.effects}  ${result.effectsDigest}`);
    context.out(`state    ${result.stateDigest}`);
    context.out(`digest   ${result.digest}`);
    context.out(`time     ${result.durationMs.toFixed(0)} ms`);
    warnAboutDifferences(target.follower, context);
    warnAboutTornTail(result.torn, context);
  } finally {
    reader.close();
  }
  return ExitCode.OK;
}

/** Parses a start time; returns milliseconds since the first event. */
function timeOf(text: string, startMs: number): number {
  if (!/^\d{4}-/.test(text)) return flagReader(SPAN, '--at')(text);
  const date = parseTime(text);
  if (!Number.isNaN(date)) return date - startMs;
  const hint = 'write 2026-12-18T12:00:00Z, or a time since the first event as 90secs';
  throw invalid('--at', text, 'it is not a date', hint);
}

async function showSteps(path: string, flags: ReplayFlags, context: CommandContext): Promise<number> {
  const { factory } = replayEngine(flags, context);
  const { fromEvent = 1, toEvent = Infinity, at, step = false } = flags;
  const out = (line: string): void => {
    context.out(printableCell(line));
  };
  const open = (): ReplayStepper => createReplayStepper(openReplay(path, factory));
  const start = (walk: ReplayStepper): ReplayStepper => {
    const atMs = at === undefined ? 0 : timeOf(at, walk.replay.startMs);
    walk.skipWhile((next) => next.number < fromEvent || next.atMs < atMs);
    return walk;
  };
  if (step && context.terminal.isTerminal && process.stdin.isTTY) {
    let first = true;
    // Only the first walk starts at the requested event; going back may lead to earlier ones.
    const reopen = (): ReplayStepper => (first ? ((first = false), start(open())) : open());
    await stepThrough({ open: reopen, keys: keysOf(), out });
    return ExitCode.OK;
  }
  const walk = start(open());
  try {
    if (at !== undefined) {
      const lines = walk.stateLines();
      (lines.length === 0 ? ['the cluster is empty'] : lines).forEach(out);
    }
    // --at without --to-event shows only the next event.
    const last = at !== undefined && flags.toEvent === undefined && !step ? walk.done + 1 : toEvent;
    if (walk.replay.peek() === null) out(`no further events: the journal has ${walk.done}`);
    while (walk.done < last) {
      const lines = walk.step();
      if (lines === null) break;
      lines.forEach(out);
    }
    warnAboutDifferences(walk.replay.follower, context);
    warnAboutTornTail(walk.replay.torn, context);
  } finally {
    walk.replay.close();
  }
  return ExitCode.OK;
}

/** Prints the result of a comparison; returns exit code 1 if there are differences. */
function printComparison(comparison: Comparison, names: readonly [string, string], context: CommandContext): number {
  const { events, difference } = comparison;
  const out = (line: string): void => {
    context.out(printableCell(line));
  };
  if (difference === null) {
    out(`${names.join(' and ')} are identical in all ${events} events`);
    return ExitCode.OK;
  }
  const { number, what, sides, places } = difference;
  const ends = 'one ends, the other continues';
  out(`they differ at event ${number}: ${what === 'end' ? ends : `the ${what}`}`);
  for (const [i, lines] of sides.entries()) {
    if (lines.length === 0) continue;
    out(`${names[i]}:`);
    for (const line of lines) out(`  ${line}`);
  }
  if (places.length > 0) out(`where (${names.join(', ')}):`);
  for (const place of places) out(`  ${place}`);
  return ExitCode.FAILED;
}

function engineNamed(name: string): EngineFactory {
  if (name === 'native' || name === 'typescript') return chooseEngine(name).factory;
  const reason = 'unknown engine';
  throw invalid('--diff', name, reason, 'use native,typescript');
}

function diffEngines(path: string, flags: ReplayFlags, context: CommandContext): number {
  const [first = '', second = ''] = flags.diff!.split(',');
  const factories = [withSorters(engineNamed(first), flags), withSorters(engineNamed(second), flags)] as const;
  const comparison = compareEngines(() => [openReplayWithProgress(path, factories[0]), openReplay(path, factories[1])]);
  return printComparison(comparison, [first, second], context);
}

function isJournal(path: string): boolean {
  try {
    openJournal(path).close();
    return true;
  } catch (error) {
    if (error instanceof MeteError && error.facts.kind === 'NOT_A_JOURNAL') return false;
    throw error;
  }
}

function diffAgainst(path: string, flags: ReplayFlags, context: CommandContext): number {
  const { factory, name } = replayEngine(flags, context);
  const other = flags.against!;
  const tracks: JournalReplay[] = [openReplayWithProgress(path, factory)];
  try {
    if (isJournal(other)) {
      warnAboutChangedSorters(other, flags.sorters ?? {}, context);
      tracks.push(openReplay(other, factory));
      return printComparison(compareJournals(tracks[0]!, tracks[1]!), [path, other], context);
    }
    const before = readTextFile(other, '--against').trimEnd().split('\n');
    const now = digestsOf(tracks[0]!, intervalOf(before, other), makerOf(name));
    warnAboutDifferences(tracks[0]!.follower, context);
    const difference = compareDigests(before, now);
    if (difference === null) {
      context.out(`${other} and this version are identical in all ${now.at(-1)!.split(' ')[0]} events`);
      return ExitCode.OK;
    }
    const { from, to, what } = difference;
    if (what === 'state' && to === 0) {
      context.out('all effects are identical; the state has a different format from the first event');
      return ExitCode.OK;
    }
    context.out(`they differ between events ${from} and ${to === Infinity ? 'the end' : to}: the ${what}`);
    context.out(`show the events with --from-event ${from}${to === Infinity ? '' : ` --to-event ${to}`}`);
    return ExitCode.FAILED;
  } finally {
    for (const track of tracks) track.close();
  }
}

function explain(path: string, flags: ReplayFlags, context: CommandContext): number {
  const { factory } = replayEngine(flags, context);
  const { explain: subject = '', fromEvent, at } = flags;
  const first = openReplayWithProgress(path, factory);
  const atMs = at === undefined ? undefined : timeOf(at, first.startMs);
  first.close();
  const lines = explainOffers(() => openReplayWithProgress(path, factory), subject, { fromEvent, atMs });
  if (lines === null) {
    const hint = 'use an offer ID (O3) or a framework from --step; --at must be before its end';
    const reason = 'no allocation has this offer or framework';
    throw new MeteError('NOT_FOUND', { field: '--explain', value: subject, reason, hint });
  }
  for (const line of lines) context.out(printableCell(line));
  warnAboutOtherRules(first, context);
  return ExitCode.OK;
}

/** Serves the web UI at an event of the journal until the process is stopped. */
async function serveReplay(path: string, flags: ReplayFlags, context: CommandContext): Promise<number> {
  const { factory } = replayEngine(flags, context);
  const { ip: host = '127.0.0.1', port = 0, fromEvent, at } = flags;
  const { startJournalServer } = await import('./serve-journal.js');
  const server = await startJournalServer({ path, engine: factory, host, port, insecure: flags.insecure === true });
  const { position } = server;
  if (fromEvent !== undefined) await position.move({ event: fromEvent });
  else if (at !== undefined) {
    const { startMs } = position.replay;
    await position.move({ atMs: startMs + timeOf(at, startMs) });
  }
  warnAboutOtherRules(position.replay, context);

  const announce = (): void => context.out(`${path} is open at http://${server.address}/; Ctrl-C ends it`);
  return serve(server, announce, context.out);
}

function exportJournal(path: string, flags: ReplayFlags, context: CommandContext): number {
  const { factory } = replayEngine(flags, context);
  const file = flags.export!;
  const write = file.endsWith('.csv') ? writeTrace : writeScenario;
  const skipped = write(path, file, factory, context);
  for (const [what, count] of skipped) {
    context.out(printableCell(`not exported: ${what}${count > 1 ? ` (${count})` : ''}`));
  }
  return ExitCode.OK;
}

type Left = ReadonlyMap<string, number>;

function writeScenario(path: string, file: string, engine: EngineFactory, context: CommandContext): Left {
  const { text, skipped, follower } = exportScenario(() => openReplayWithProgress(path, engine), engine);
  writeOutput('--export', file, [text]);
  context.out(`exported the scenario to ${file}; run it with mete sim scenario ${file}`);
  warnAboutDifferences(follower, context);
  return new Map([...sortersLeftOut(path).map((what) => [what, 1] as const), ...skipped]);
}

/** Exports the tasks and prints the command to simulate them on the same agents. */
function writeTrace(path: string, file: string, engine: EngineFactory, context: CommandContext): Left {
  const track = openReplayWithProgress(path, engine);
  try {
    const { text, tasks, agents, skipped } = exportTrace(track);
    writeOutput('--export', file, [text]);
    const flags = agents.map((group) => ` --agents '${group}'`).join('');
    context.out(`exported ${tasks} tasks to ${file}; simulate them on the same agents with all policies:`);
    context.out(printableCell(`mete sim trace ${file}${flags} --compare`));
    warnAboutDifferences(track.follower, context);
    warnAboutTornTail(track.torn, context);
    return skipped;
  } finally {
    track.close();
  }
}

function makerOf(engine: string): string {
  return `mete ${packageVersion()} with the ${engine} engine`;
}

function writeDigests(path: string, flags: ReplayFlags, context: CommandContext): number {
  const { factory, name } = replayEngine(flags, context);
  const track = openReplayWithProgress(path, factory);
  try {
    const lines = digestsOf(track, flags.every ?? DEFAULT_EVERY, makerOf(name));
    writeOutput('--digests', flags.digests!, [`${lines.join('\n')}\n`]);
    context.out(`${lines.length - 1} digests of ${lines.at(-1)!.split(' ')[0]} events are in ${flags.digests!}`);
    warnAboutDifferences(track.follower, context);
    warnAboutTornTail(track.torn, context);
  } finally {
    track.close();
  }
  return ExitCode.OK;
}

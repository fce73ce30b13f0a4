/** What `mete bench capacity` and `mete bench curves` share: contenders, progress, results and the exit code. */
import { mkdtempSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { errorMessage } from '../../src/base/errors.js';
import { valueText } from '../../src/charts/units.js';
import { ExitCode } from '../../src/clients/cli/context.js';
import { watchSignals } from '../../src/clients/cli/load/interrupts.js';
import { printError } from '../../src/clients/cli/report-error.js';
import { ONLY_FILES, usesStandardOutput, writeResult } from '../../src/clients/cli/result-files.js';
import { paragraph, printAnswer, resultTable, terminalOf } from '../../src/clients/cli/result-text.js';
import { makeTemporaryDirectory } from '../../src/platform/system/temporary-directory.js';
import { isHindered, verdictText } from '../../src/sim/load/verdict.js';
import { missingReason } from '../harness/contenders.js';
import { commitOf, describeMachine, packageVersion } from '../harness/machine.js';
import { markdownTable, type TextTable } from '../harness/markdown.js';
import { Progress } from '../harness/progress.js';
import { BUSY_WARNING, isMachineBusy } from '../harness/watched-runner.js';
import { curvesChart } from './chart.js';
import { installKubernetes } from './kubernetes-cluster.js';
import { type Command, COMMANDS, type CurveOptions, readCurveOptions } from './options.js';
import type { Contender, Path } from './paths.js';
import type { CurveRun, Observed } from './points.js';
import { RemoteSubject } from './remote-subject.js';
import type { Slice } from './slice.js';

/** Warm servers of one contender. */
export interface Player {
  readonly play: (slice: Slice) => Promise<Observed>;
  /** Adds a result to the record. */
  readonly keep: (observed: Observed) => void;
}

/** A part of a measurement that has servers of its own. */
export interface Match {
  readonly path: Path;
  readonly contenders: readonly Contender[];
  readonly run: (players: readonly Player[]) => Promise<void>;
}

export interface Method {
  readonly command: Command;
  /** The first line of the output. */
  readonly announce?: (options: CurveOptions) => string;
  readonly matches: (options: CurveOptions) => Iterable<Match>;
  readonly answer: (runs: readonly CurveRun[], paths: readonly Path[]) => string;
  readonly summary: (runs: readonly CurveRun[], paths: readonly Path[]) => TextTable;
}

/** The warm-up at full load, in steps. V8 compiles a master's code for jobs during the first few thousand of them. */
export const WARM_UP_STEPS = { tasks: 1.5, jobs: 4 };

const MAX_ATTEMPTS = 3;

/** Repeats a slice whose verdict blames the machine or the load generator, since one slow moment may be the cause. */
export async function playUnhindered(player: Player, slice: Slice): Promise<Observed> {
  for (let attempt = 1; ; attempt++) {
    const observed = await player.play(slice);
    if (!isHindered(observed.verdict) || attempt === MAX_ATTEMPTS) return observed;
  }
}

function observedText({ rate, achievedRate, verdict, p50Ms = NaN, p99Ms = NaN, cpuMs = NaN }: Observed): string {
  const latencies = `p50 ${valueText(p50Ms, 'ms')}, p99 ${valueText(p99Ms, 'ms')}`;
  return `${valueText(rate || Math.round(achievedRate), '')}/s: ${latencies}, CPU time ${valueText(cpuMs, 'ms')} each\n    ${verdictText(verdict)}`;
}

class Session {
  readonly runs: CurveRun[] = [];
  readonly notes = new Set<string>();
  hasFailed = false;
  private kubernetesVersion: string | undefined;
  private readonly kubernetesPrefix: string;

  constructor(
    private readonly options: CurveOptions,
    private readonly directory: string,
    private readonly signal: AbortSignal,
  ) {
    this.kubernetesPrefix = resolve(process.env['METE_PEERS_DIR'] || directory, 'kubernetes');
  }

  async runAll(method: Method): Promise<void> {
    const matches = [...method.matches({ ...this.options, contenders: await this.available() })];
    const names = matches.map(({ path, contenders }) => `${path.name}: ${contenders.join(', ')}`);
    const progress = new Progress(names);
    for (const [i, match] of matches.entries()) {
      const name = names[i]!;
      if (await isMachineBusy()) this.notes.add(`warning: ${BUSY_WARNING}`);

      try {
        await progress.during(name, () => this.run(match, progress));
      } catch (error) {
        if (this.signal.aborted) {
          this.notes.add(`interrupted after ${i} of ${matches.length} runs`);
          if (i > 0) this.save(process.stdout);
          return;
        }

        console.error('  failed');
        this.notes.add(`FAILED ${name}: ${errorMessage(error)}`);
        this.hasFailed = true;
      }
      this.save(i === matches.length - 1 ? process.stdout : ONLY_FILES);
    }
  }

  private async available(): Promise<CurveOptions['contenders']> {
    const contenders = new Set(this.options.contenders);
    const reason = await missingReason('native');
    if (reason !== null && contenders.delete('native')) this.notes.add(`not run: native: ${reason}`);
    if (!contenders.has('kubernetes')) return [...contenders];

    try {
      console.error(`preparing Kubernetes in ${this.kubernetesPrefix}`);
      this.kubernetesVersion = await installKubernetes(this.kubernetesPrefix, this.signal);
    } catch (error) {
      contenders.delete('kubernetes');
      this.notes.add(`not run: kubernetes: ${errorMessage(error)}`);
    }
    return [...contenders];
  }

  private async run({ path, contenders, run }: Match, progress: Progress): Promise<void> {
    const { kubernetesPrefix, signal, options } = this;
    const subjects: RemoteSubject[] = [];
    const players: Player[] = [];
    try {
      for (const contender of contenders) {
        const directory = mkdtempSync(join(this.directory, 'run-'));
        const subject = new RemoteSubject({ path, contender, directory, kubernetesPrefix }, signal);
        subjects.push(subject);
        await subject.play({ rate: 0, ms: WARM_UP_STEPS[path.work] * options.stepMs, seed: 0 });

        players.push({
          async play(slice) {
            const observed = await subject.play(slice);
            progress.say(`  ${contender}, ${observedText(observed)}`);
            return observed;
          },
          keep: (observed) => void this.runs.push({ path: path.name, contender, ...observed }),
        });
      }
      await run(players);
    } finally {
      for (const subject of subjects) await subject.close();
    }
  }

  /** After each run, so that an interrupt loses nothing. */
  private save(output: typeof ONLY_FILES): void {
    const { runs, notes, kubernetesVersion } = this;
    const { svg, json, paths, stepMs } = this.options;
    const conditions = {
      version: packageVersion(),
      commit: commitOf(),
      node: process.version,
      machine: describeMachine(),
    };
    const record = { ...conditions, kubernetesVersion, stepMs, paths, runs, notes: [...notes] };
    if (json !== undefined) writeResult('--json', json, [`${JSON.stringify(record, null, 1)}\n`], output);
    if (svg !== undefined) writeResult('--svg', svg, [curvesChart(runs, paths)], output);
  }
}

/** A pipe gets the table in Markdown. */
function printSummary({ answer, summary }: Method, runs: readonly CurveRun[], options: CurveOptions): void {
  const out = usesStandardOutput(options) ? console.error : console.log;
  const terminal = terminalOf(usesStandardOutput(options) ? process.stderr : process.stdout);
  const { head, rows } = summary(runs, options.paths);

  printAnswer(answer(runs, options.paths), { out, err: console.error, terminal });
  out(terminal.isTerminal ? resultTable(head, rows, terminal) : markdownTable(head, rows));
}

/** Resolves to the exit code. */
export async function runSession(method: Method, args: readonly string[]): Promise<number> {
  if (args.includes('--help') || args.includes('-h')) {
    console.log(COMMANDS[method.command].help);
    return ExitCode.OK;
  }

  const directory = makeTemporaryDirectory('mete-curves-');
  const interrupts = watchSignals();
  try {
    const options = readCurveOptions(args, method.command);
    if (method.announce !== undefined) console.error(method.announce(options));

    const session = new Session(options, directory, interrupts.start);
    await session.runAll(method);

    if (session.runs.length > 0) printSummary(method, session.runs, options);
    for (const note of session.notes) console.error(paragraph(note, terminalOf(process.stderr), '  '));
    if (interrupts.isStopped()) return ExitCode.CANCELLED;
    return session.hasFailed || session.runs.length === 0 ? ExitCode.FAILED : ExitCode.OK;
  } catch (error) {
    return printError(error, console.error);
  } finally {
    interrupts.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

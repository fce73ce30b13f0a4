/** `mete bench curves`: runs each contender at each rate of each path, several times, and writes the results. */
import { mkdtempSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { errorMessage } from '../../src/base/errors.js';
import { valueText } from '../../src/charts/units.js';
import { ExitCode } from '../../src/clients/cli/context.js';
import { watchSignals } from '../../src/clients/cli/load/interrupts.js';
import { printError } from '../../src/clients/cli/report-error.js';
import { writeOutput } from '../../src/platform/storage/output-file.js';
import { makeTemporaryDirectory } from '../../src/platform/system/temporary-directory.js';
import { verdictText } from '../../src/sim/load/verdict.js';
import { missingReason } from '../harness/contenders.js';
import { commitOf, describeMachine, packageVersion } from '../harness/machine.js';
import { BUSY_WARNING, isMachineBusy, withProgress } from '../harness/watched-runner.js';
import { curvesChart } from './chart.js';
import { installKubernetes } from './kubernetes-cluster.js';
import { runKubernetes } from './kubernetes-run.js';
import { runUnderLoad } from './load-run.js';
import { type CurveOptions, HELP, readCurveOptions } from './options.js';
import type { RunPlan } from './paths.js';
import { type CurveRun, type Observed, summaryTable } from './points.js';

/** Contenders take turns, and each round has all runs, so that a slow time of the machine shows as spread. */
function* plansOf({ paths, contenders, repeats, stepMs }: CurveOptions): Generator<RunPlan> {
  for (let seed = 1; seed <= repeats; seed++) {
    for (const path of paths) {
      const own = contenders.filter((name) => name !== 'kubernetes' || path.work === 'jobs');
      yield* own.map((contender) => ({ path, contender, seed, stepMs }));
    }
  }
}

function observedText({ rate, verdict, p50Ms = NaN, p99Ms = NaN, cpuMs = NaN }: Observed): string {
  const latencies = `p50 ${valueText(p50Ms, 'ms')}, p99 ${valueText(p99Ms, 'ms')}`;
  return `  ${valueText(rate, '')}/s: ${latencies}, CPU time ${valueText(cpuMs, 'ms')} each\n    ${verdictText(verdict)}`;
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

  async runAll(): Promise<void> {
    const plans = [...plansOf({ ...this.options, contenders: await this.available() })];
    for (const [i, plan] of plans.entries()) {
      const { path, contender, seed } = plan;
      const curve = `${path.name}, ${contender}, round ${seed}`;
      if (await isMachineBusy()) this.notes.add(`warning: ${BUSY_WARNING}`);

      try {
        const steps = await withProgress(`${i + 1} of ${plans.length}: ${curve}`, () => this.run(plan));
        for (const observed of steps) {
          console.error(observedText(observed));
          this.runs.push({ path: path.name, contender, ...observed });
        }
      } catch (error) {
        if (this.signal.aborted) {
          this.notes.add(`interrupted after ${i} of ${plans.length} runs`);
          if (i > 0) this.save();
          return;
        }

        console.error('  failed');
        this.notes.add(`FAILED ${curve}: ${errorMessage(error)}`);
        this.hasFailed = true;
      }
      this.save();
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

  private async run(plan: RunPlan): Promise<Observed[]> {
    const directory = mkdtempSync(join(this.directory, 'run-'));
    try {
      if (plan.contender === 'kubernetes')
        return await runKubernetes(plan, this.kubernetesPrefix, directory, this.signal);
      return await runUnderLoad(plan, directory, this.signal);
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  }

  /** After each run, so that an interrupt loses nothing. */
  private save(): void {
    const { runs, notes, kubernetesVersion } = this;
    const { svg, json, paths, stepMs } = this.options;
    const conditions = {
      version: packageVersion(),
      commit: commitOf(),
      node: process.version,
      machine: describeMachine(),
    };
    const record = { ...conditions, kubernetesVersion, stepMs, paths, runs, notes: [...notes] };
    if (json !== undefined) writeOutput('--json', json, [`${JSON.stringify(record, null, 1)}\n`]);
    if (svg !== undefined) writeOutput('--svg', svg, [curvesChart(runs, paths)]);
  }
}

/** Resolves to the exit code. */
export async function runCurves(args: readonly string[]): Promise<number> {
  if (args.includes('--help') || args.includes('-h')) {
    console.log(HELP);
    return ExitCode.OK;
  }

  const directory = makeTemporaryDirectory('mete-curves-');
  const interrupts = watchSignals();
  try {
    const options = readCurveOptions(args);
    const session = new Session(options, directory, interrupts.start);
    await session.runAll();

    if (session.runs.length > 0) console.log(summaryTable(session.runs, options.paths));
    for (const note of session.notes) console.error(note);
    if (interrupts.isStopped()) return ExitCode.CANCELLED;
    return session.hasFailed || session.runs.length === 0 ? ExitCode.FAILED : ExitCode.OK;
  } catch (error) {
    return printError(error, console.error);
  } finally {
    interrupts.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

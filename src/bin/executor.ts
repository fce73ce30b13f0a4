/**
 * Entry point of `mete executor`, which the build bundles into one file: agents start many executors, and their load
 * time delays the first task of a job. When running from sources, the `mete executor` command is used instead.
 */
import { ExitCode, printError } from '../clients/cli/report-error.js';
import { runExecutor } from '../agent/executor/run-executor.js';

// Ignore write errors, as on a full disk: the tasks keep running.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);

// Not awaited at the top level: the bundle is CommonJS.
void main();

async function main(): Promise<void> {
  // The status if the event loop runs empty before the executor has a result.
  process.exitCode = ExitCode.DEFECT;
  try {
    process.exitCode = await runExecutor(process.env, { forJobs: process.argv.includes('--jobs') });
  } catch (error) {
    process.exitCode = printError(error, (line) => process.stderr.write(`${line}\n`));
  }
}

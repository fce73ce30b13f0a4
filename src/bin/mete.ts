#!/usr/bin/env node
/** Entry point of the `mete` program. */
import { escapeControls } from '../base/printable.js';
import { closeOutput } from '../clients/cli/closed-output.js';
import { rawArguments } from '../clients/cli/raw-arguments.js';
import { ExitCode } from '../clients/cli/report-error.js';
import { openInput } from '../clients/cli/standard-input.js';
import { describeVersion } from '../clients/cli/version.js';

/** Loads the benchmarks on demand; they are outside of src/. */
async function bench(args: string[]): Promise<number> {
  const { runBench } = (await import('../../bench/run.js')) as { runBench: (args: string[]) => Promise<number> };
  return runBench(args);
}

/** The exit status once the output cannot be written; null until then. */
let closedStatus = null as number | null;

/** The command's own status, once it has one. */
let result: number | undefined;

/** Stops the command's work. Returns false if it has none. */
function stopWith(status: number): boolean {
  const before = process.exitCode;
  process.exitCode = closedStatus = status;
  if (closeOutput()) return true;

  [process.exitCode, closedStatus] = [before, null];
  return false;
}

process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (closedStatus !== null) return;

  if (error.code === 'EPIPE') {
    // A list that is not read to its end (`mete tasks | head`) is not an error.
    if (!stopWith(ExitCode.BROKEN_PIPE)) process.exit(result ?? ExitCode.OK);
    return;
  }

  process.stderr.write(`mete: cannot write to standard output: ${error.message}\n`);
  if (!stopWith(ExitCode.OUTPUT_LOST)) process.exit(ExitCode.OUTPUT_LOST);
});

/** Waits for the last byte: both streams may be one pipe, in which a partial write of one would split a line. */
async function drained(): Promise<void> {
  for (const stream of [process.stdout, process.stderr]) {
    if (stream.writableLength > 0) await new Promise((resolve) => stream.write('', resolve));
  }
}

// Masters and agents keep running if their log cannot be written, as on a full disk.
process.stderr.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE' && closedStatus === null) stopWith(ExitCode.BROKEN_PIPE);
});

// Only developers can use these warnings, such as that of grpc-js for etcd at an IP address. Unless they ask for them:
if (!process.traceDeprecation) process.noDeprecation = true;

const args = rawArguments(process.argv.slice(2));
// Commands are loaded on demand, since loading takes longer than most of them run.
if (args.length === 1 && args[0] === '--version') process.stdout.write(`${describeVersion(null)}\n`);
else void main();

/** Not awaited at the top level: the client's bundle is CommonJS. */
async function main(): Promise<void> {
  // The status if the event loop runs empty before the command has a result.
  process.exitCode = ExitCode.DEFECT;
  result = await run();
  process.exitCode = closedStatus ?? result;
  // A shell waits for its candidates, but not for a master that does not respond.
  if (args[0] === '__complete') process.exit();
}

async function run(): Promise<number> {
  const { runCli } = await import('../clients/cli/program.js');
  return runCli(args, {
    out: (line) => process.stdout.write(`${line}\n`),
    err: (line) => process.stderr.write(`${escapeControls(line)}\n`),
    write: (piece) => process.stdout.write(piece),
    writeErr: (piece) => process.stderr.write(piece),
    drained,
    openInput,
    terminal: { isTerminal: process.stdout.isTTY, columns: process.stdout.columns || 80 },
    environment: process.env,
    self: { execPath: process.execPath, args: [...process.execArgv, process.argv[1]!] },
    bench,
  });
}

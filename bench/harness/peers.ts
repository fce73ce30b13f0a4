/**
 * Compares mete with other programs, and prints a table in Markdown. They are installed in a temporary directory, or
 * kept in METE_PEERS_DIR. Each run has its own namespaces: processes end with it, and the network is a loopback device.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { outputOf } from '../agent/command-tasks/peers/programs.js';
import { duration } from './numbers.js';
import { summarize } from './statistics.js';

export interface Comparison<Sample> {
  /** `install` returns the version. */
  readonly peers: Readonly<Record<string, { title: string; install?: (directory: string) => string }>>;
  /** Gets the name of a peer, where it is installed, and a work directory. Sends a sample, or an error as text. */
  readonly program: URL;
  readonly tableOf: (titles: ReadonlyMap<string, string>, samples: ReadonlyMap<string, readonly Sample[]>) => string;
}

const RUNS = 3;

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;
const EXIT_INTERRUPTED = 130;

const NAMESPACES = ['--net', '--uts', '--pid', '--fork', '--kill-child', '--mount-proc'];

/**
 * The first process of the namespaces: sets up the network and reaps orphans, so that their CPU time counts. Slurm
 * needs a host name that resolves, and an address outside 127.0.0.0/8.
 */
const INIT = `
import os, socket, subprocess, sys
socket.sethostname('localhost')
for command in 'ip link set lo up', 'ip address add 192.0.2.1/32 dev lo':
    subprocess.run(command.split(), check=True)
child = os.spawnvp(os.P_NOWAIT, sys.argv[1], sys.argv[1:])
while os.wait()[0] != child:
    pass
`;

/** The `unshare` of the peer that runs. Killing it ends all processes of its namespaces. */
let running: ChildProcess | null = null;

/** A cell of a table: the median of the runs that have measured this time. */
export function medianTime(timesMs: readonly (number | null | undefined)[]): string {
  const known = timesMs.flatMap((timeMs) => timeMs ?? []);
  return known.length === 0 ? '–' : duration(summarize(known).median, 'ms');
}

/** The arguments of `unshare` that run a program in the namespaces. */
export function isolated(program: readonly string[]): string[] {
  const user = process.getuid?.() === 0 ? [] : ['--map-root-user'];
  return [...NAMESPACES, ...user, 'python3', '-c', INIT, ...program];
}

/** Runs a peer once. Returns the measurements or an error. */
async function measureOnce<Sample>(program: URL, name: string, directory: string): Promise<Sample | string> {
  const compiled = fileURLToPath(program);
  const file = existsSync(compiled) ? compiled : compiled.replace(/js$/, 'ts');
  const workDirectory = join(directory, 'work');
  mkdirSync(workDirectory, { recursive: true });
  const execArgv = isolated([process.execPath, ...process.execArgv]);
  const child = fork(file, [name, directory, workDirectory], { execPath: 'unshare', execArgv });
  running = child;
  let answer: Sample | string = 'the process exited without a result';
  child.once('message', (message) => {
    answer = message as Sample | string;
  });
  await new Promise((done) => child.once('exit', done));
  rmSync(workDirectory, { recursive: true, force: true });
  return answer;
}

/** Installs the peers; returns their titles with versions. Prints why others are skipped. */
function installAll<Sample>({ peers }: Comparison<Sample>, directory: string): Map<string, string> {
  const titles = new Map<string, string>();
  for (const [name, { title, install }] of Object.entries(peers)) {
    try {
      if (install !== undefined) console.error(`installing ${title}`);
      titles.set(name, [title, install?.(directory) ?? ''].join(' ').trim());
    } catch (error) {
      console.log(`skipped: ${title}: ${error instanceof Error ? error.message : String(error)}`);
    }
  }
  return titles;
}

/** Measures all peers by turns; adds their samples. Returns the failures, whose peers are not measured again. */
async function measureAll<Sample>(
  { peers, program }: Comparison<Sample>,
  directory: string,
  samples: Map<string, Sample[]>,
): Promise<string[]> {
  const failures: string[] = [];
  for (let run = 1; run <= RUNS; run++) {
    for (const [name, found] of samples) {
      console.error(`run ${run} of ${RUNS}: ${peers[name]!.title}`);
      const answer = await measureOnce<Sample>(program, name, directory);
      if (typeof answer !== 'string') {
        found.push(answer);
        continue;
      }
      failures.push(`FAILED ${peers[name]!.title}: ${answer}`);
      samples.delete(name);
    }
  }
  return failures;
}

/** Resolves to whether all runs succeeded. */
export async function compareWithPeers<Sample>(comparison: Comparison<Sample>): Promise<boolean> {
  try {
    outputOf('unshare', isolated(['true']));
  } catch (error) {
    console.error(`the comparison needs Linux namespaces, python3 and ip: ${(error as Error).message}`);
    return false;
  }
  const kept = process.env['METE_PEERS_DIR'] ?? '';
  const directory = kept === '' ? mkdtempSync(join(tmpdir(), 'mete-peers-')) : resolve(kept);
  mkdirSync(directory, { recursive: true });
  const scratch = kept === '' ? directory : join(directory, 'work');
  // Killed daemons may still write for a moment.
  const clean = (): void => rmSync(scratch, { recursive: true, force: true, maxRetries: 5 });
  const interrupt = (): void => {
    running?.kill('SIGKILL');
    clean();
    process.exit(EXIT_INTERRUPTED);
  };
  for (const signal of SIGNALS) process.once(signal, interrupt);
  try {
    const titles = installAll(comparison, directory);
    const samples = new Map([...titles.keys()].map((name) => [name, [] as Sample[]]));
    const failures = await measureAll(comparison, directory, samples);
    console.log([comparison.tableOf(titles, samples), ...failures].join('\n'));
    return failures.length === 0;
  } finally {
    for (const signal of SIGNALS) process.off(signal, interrupt);
    clean();
  }
}

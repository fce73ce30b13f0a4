/** Runs the table cases.txt with the commands in PATH, which may be Slurm's or mete's. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const CASES_FILE = fileURLToPath(new URL('cases.txt', import.meta.url));

/** Both clusters have these nodes. The first has the feature `fast`. */
export const HOSTS = ['127.0.0.1', '127.0.0.2'] as const;
export const NODE = { cpus: 4, mem: 8000 } as const;
/** The numbers of jobs begin here, so that no other number looks like one. */
export const FIRST_NUMBER = 7001;

const LIMIT_MS = 120_000;

/** Slurm's accounting lags, so cases wait for what they expect. A job's request can arrive after its state. */
const FUNCTIONS = `
submit() { J=$(sbatch --parsable "$@"); }
await() { until [ "$(squeue -h -t all -j $1 -o $2)" = $3 ]; do sleep 0.1; done; }
states() { sacct -XnP -o ReqTRES,State -j $1 | sed 's/^..*|//; s/ .*//' | sort -u; }
recorded() { until [ "$(states $1)" = $2 ]; do sleep 0.1; done; }
pick() { local all=$(tr -s ' \\n' '\\n') name; for name; do grep "^$name=" <<< "$all"; done | xargs; }
line() { printf '$ %s\\n' "$1"; eval "$1" || echo "=> $?"; }
`;

export interface Case {
  readonly title: string;
  /** Its commands with their recorded answers. */
  readonly text: string;
}

export function readCases(): { header: string; cases: Case[] } {
  const [header = '', ...parts] = readFileSync(CASES_FILE, 'utf8').split(/\n\n## /);
  const cases = parts.map((part) => part.trimEnd().split('\n'));
  return { header, cases: cases.map(([title = '', ...lines]) => ({ title, text: lines.join('\n') })) };
}

/** Returns the text of the case with the answers that the commands gave, and their standard error. */
export async function runCase(
  { text }: Case,
  directory: string,
  given: NodeJS.ProcessEnv,
): Promise<{ text: string; errors: string }> {
  const commands = text
    .split('\n')
    .filter((line) => line.startsWith('$ '))
    .map((line) => line.slice(2));
  const script = `${FUNCTIONS}for command; do line "$command"; done`;
  const cwd = mkdtempSync(join(directory, 'case-'));
  const env = { ...given, LC_ALL: 'C' };
  const child = spawn('bash', ['-c', script, 'bash', ...commands], { cwd, env, detached: true });
  child.stdin.end();
  const timer = setTimeout(() => process.kill(-child.pid!, 'SIGKILL'), LIMIT_MS);
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].setEncoding('utf8').on('data', (piece: string) => (output[name] += piece));
  }
  await once(child, 'close');
  clearTimeout(timer);
  const numbers: string[] = [];
  const answers = output.stdout.replace(/(?<!\d)7\d{3}(?!\d)/g, (number) => {
    if (!numbers.includes(number)) numbers.push(number);
    return `#${String(numbers.indexOf(number) + 1).padStart(3, '0')}`;
  });
  return { text: answers.replace(/ $/gm, ' ¶').trimEnd(), errors: output.stderr };
}

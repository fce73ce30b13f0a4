/** What security costs the master: load tests in clear text, and with mutual TLS, authentication and ACLs, in turn. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compiled } from '../../master/cluster/compiled.js';
import { type Benchmark, problem, us } from '../../harness/problem.js';

interface SecuritySize extends Record<string, number> {
  readonly agents: number;
  readonly rate: number;
  readonly seconds: number;
  readonly runs: number;
}

/** What `mete load --json` writes, as far as it is needed. */
interface LoadResult {
  readonly steady: { readonly masterTaskMs: number };
  readonly problems: readonly string[];
}

const NOBODY_ELSE = { principals: { type: 'ANY' }, roles: { type: 'NONE' } };
const LOAD = { principals: { values: ['load'] } };
const ACLS = {
  register_agents: [
    { ...LOAD, agents: { type: 'ANY' } },
    { principals: { type: 'ANY' }, agents: { type: 'NONE' } },
  ],
  register_frameworks: [{ ...LOAD, roles: { type: 'ANY' } }, NOBODY_ELSE],
  run_tasks: [
    { ...LOAD, users: { type: 'ANY' } },
    { principals: { type: 'ANY' }, users: { type: 'NONE' } },
  ],
};

const AUTHENTICATED = ['agents', 'frameworks', 'http-frameworks', 'http-readonly', 'http-readwrite'];

async function play(size: SecuritySize, file: string, more: readonly string[]): Promise<LoadResult> {
  const { agents, rate, seconds } = size;
  const warmUp = seconds / 4;
  const load = ['--agents', agents, '--rate', rate, '--duration', `${seconds}s`, '--warm-up', `${warmUp}s`].map(String);
  const args = [compiled('bin/mete.js'), 'load', 'steady', ...load, '--allow-overload', '--json', file, ...more];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'pipe'] });
  let output = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (output = text)); // progress, or why it failed
  const [code] = (await once(child, 'close')) as [number | null];
  if (code !== 0) throw new Error(`mete load exited with code ${code}: ${output}`);
  return JSON.parse(readFileSync(file, 'utf8')) as LoadResult;
}

const run: Benchmark<SecuritySize> = async (bench, size) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-bench-security-'));
  const acls = join(directory, 'acls.json');
  writeFileSync(acls, JSON.stringify(ACLS));
  const settings = ['tls-verify=mutual', `acls=${acls}`, ...AUTHENTICATED.map((who) => `authenticate-${who}=true`)];
  const secured = ['--tls', '--tls-curves', 'X25519', ...settings.flatMap((setting) => ['--master-flag', setting])];
  const problems: string[] = [];
  try {
    for (let i = 0; i < size.runs; i++) {
      for (const [metric, flags] of [
        ['clear text', []],
        ['secured', secured],
      ] as const) {
        const result = await play(size, join(directory, 'result.json'), flags);
        bench.addSample(metric, result.steady.masterTaskMs);
        problems.push(...result.problems);
      }
    }
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
  bench.report('problems', problems.join('; ') || 'none');
};

export default problem<SecuritySize>({
  name: 'security',
  title: 'Security: CPU time of the master for a task',
  shape:
    'Load tests with simulated agents and 20 frameworks, alternately in clear text, and with mutual TLS, ' +
    'authentication of all clients and ACLs for agents, frameworks and tasks.',
  parameters: {
    agents: 'simulated agents',
    rate: 'tasks per second',
    seconds: 'duration of a load test; the first quarter does not count',
    runs: 'load tests of each kind',
  },
  metrics: { 'clear text': us('a task in clear text'), secured: us('the same with TLS, authentication and ACLs') },
  mainSteps: { 'clear text': "the master's work for a task in clear text", secured: 'the same with TLS and ACLs' },
  scales: {
    tiny: [{ name: 'small', size: { agents: 3, rate: 40, seconds: 2, runs: 1 } }],
    quick: [{ name: 'large', size: { agents: 100, rate: 2000, seconds: 6, runs: 1 } }],
    default: [{ name: 'large', size: { agents: 100, rate: 2000, seconds: 20, runs: 7 } }],
  },
  contenders: { cluster: run },
});

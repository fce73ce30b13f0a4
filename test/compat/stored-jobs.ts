/**
 * The jobs in the stored data of a release: an array, a schedule, and a running service with sent files and data on a
 * volume. `jobs.json` has what the release said about them.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { globSync } from 'tinyglobby';
import type { JobView } from '../../src/protocol/job-responses.js';
import { meteIn } from '../clients/cli/run-mete.js';
import { type Ground, PROGRAM, waitFor } from '../e2e/ground.js';

interface RecordedJobs {
  readonly jobs: Readonly<Record<string, JobView>>;
  /** The CSV of the array's tasks. */
  readonly history: string;
  readonly hasVolume: boolean;
}

/** Indices 0 and 1 succeed, 2 exits with 3, and 3 is killed by SIGTERM. */
const SWEEP = 'case $METE_INDEX in 2) exit 3;; 3) kill $$;; esac';
const SERVICE = 'echo "start of $(cat site/version)" >> store/log; exec sleep 600';

async function jobAt(address: string, name: string): Promise<JobView> {
  return (await (await fetch(`http://${address}/jobs/${name}`)).json()) as JobView;
}

/** What the service has written to its volume. */
function volumeLog(folder: string): string {
  return globSync('agent/volumes/**/log', { cwd: folder, absolute: true, dot: true })
    .map((path) => readFileSync(path, 'utf8'))
    .join('');
}

/** Submits the jobs that a release supports. The first two have none, and the third has no volumes and files. */
export async function storeJobs(ground: Ground, program: string, address: string, folder: string): Promise<void> {
  const options = { program, env: { METE_MASTER: address } };
  const mete = (...args: string[]): Promise<string> => ground.succeed(args, options);
  const help = await mete('--help');
  if (!/^ {2}jobs /m.test(help)) return;

  await ground.run(['run', '--name', 'sweep', '--count', '4', '--env', 'MARK=ä', '--', 'sh', '-c', SWEEP], options);
  await mete('run', '--name', 'report', '--after', 'sweep', '--detach', '--', 'true');
  await mete('run', '--name', 'nightly', '--schedule', '0 2 29 2 *', '--timezone', 'Europe/Berlin', '--', 'true');

  const hasVolume = /^ {2}slurm /m.test(help);
  const data = hasVolume ? { command: SERVICE, files: ['site'], volume: { path: 'store', size: '10MB' } } : {};
  const service = { name: 'db', restart: 'always', role: 'db', command: 'exec sleep 600', ...data };
  mkdirSync(join(ground.directory, 'site'));
  writeFileSync(join(ground.directory, 'site', 'version'), 'version 1');
  writeFileSync(join(ground.directory, 'db.json'), JSON.stringify(service));
  await mete('apply', '--yes', 'db.json');
  if (hasVolume) await waitFor('data on the volume', () => volumeLog(folder) !== '');
  await mete('wait', 'db');

  const jobs: Record<string, JobView> = {};
  for (const name of ['sweep', 'report', 'nightly', 'db']) jobs[name] = await jobAt(address, name);
  assert.equal(jobs['sweep']!.failed, 2);
  const history = await mete('history', 'sweep', '-o', 'csv');
  writeFileSync(join(folder, 'jobs.json'), JSON.stringify({ jobs, history, hasVolume } satisfies RecordedJobs));
}

/** Asserts that a value has all that it once had. Later versions may add fields to objects. */
export function assertContains(now: unknown, then: unknown, path: string): void {
  if (typeof then !== 'object' || then === null) return assert.equal(now, then, path);

  assert.ok(typeof now === 'object' && now !== null, path);
  if (Array.isArray(then)) assert.equal((now as unknown[]).length, then.length, path);
  for (const [key, value] of Object.entries(then)) assertContains(Reflect.get(now, key), value, `${path}.${key}`);
}

/** No cell of these rows has a comma. */
function rowsOf(csv: string): Record<string, string | undefined>[] {
  const [header, ...rows] = csv
    .trimEnd()
    .split(/\r?\n/)
    .map((line) => line.split(','));
  return rows.map((cells) => Object.fromEntries(header!.map((name, i) => [name, cells[i]])));
}

/** Asserts that a cluster of this version has the recorded jobs, and starts the service again on its data. */
export async function assertJobsOpen(address: string, folder: string): Promise<void> {
  if (!existsSync(join(folder, 'jobs.json'))) return;
  const { jobs, history, hasVolume } = JSON.parse(readFileSync(join(folder, 'jobs.json'), 'utf8')) as RecordedJobs;

  const look = (): Promise<JobView> => jobAt(address, 'db');
  const runsAgain = ({ running, instances }: JobView): boolean =>
    running === 1 && instances[0]!.task_id !== jobs['db']!.instances[0]!.task_id;
  await waitFor('the service to run again', () => look().then(runsAgain), look);
  if (hasVolume) {
    const log = (): string => volumeLog(folder);
    await waitFor('its second start on the volume', () => log() === 'start of version 1\n'.repeat(2), log);
  }

  for (const [name, { spec, state, version, created }] of Object.entries(jobs)) {
    assertContains(await jobAt(address, name), { spec, state, version, created }, name);
  }
  const { instances } = await jobAt(address, 'sweep');
  assert.deepEqual(
    [...instances].sort((a, b) => a.index - b.index).map(({ state, exit_code: code, signal }) => [state, code, signal]),
    [
      ['SUCCEEDED', 0, null],
      ['SUCCEEDED', 0, null],
      ['FAILED', 3, null],
      ['FAILED', null, 15],
    ],
  );

  const args = ['history', 'sweep', '--master', address, '--since', '2026-01-01', '-o', 'csv'];
  const { out, screen } = await meteIn({ program: PROGRAM }, ...args);
  assert.equal(rowsOf(history).length, 4);
  assertContains(rowsOf(out), rowsOf(history), screen);
}

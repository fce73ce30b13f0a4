/** The files that the team deploys, and the descriptions of its jobs. */
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ROLE } from './access.js';
import { type Batch, DB, type Release } from './model.js';
import type { Random } from './random.js';
import type { World } from './world.js';

const SCRIPT = readFileSync(new URL('instance.sh', import.meta.url), 'utf8');
export const VOLUME = 'data';
/** Projects have some of these folders. */
const FOLDERS = ['lib', 'logs', 'public', 'data', 'cache', 'config'];

/** Writes a checkout of the project. The app is in a subfolder of it. */
export function newRelease(world: World, random: Random): Release {
  const id = world.model.releases.length;
  const directory = join(world.directory, `release-${id}`, 'app');
  const outputLength = random.pick([100, 20_000, 400_000]);
  const blob = createHash('shake128', { outputLength }).update(String(id)).digest();

  const files: Record<string, string | Buffer> = {
    '../.git/HEAD': 'ref: refs/heads/main\n',
    '../.meteignore': '.env\n',
    'instance.sh': SCRIPT,
    'assets/blob': blob,
    'assets/owner': 'nobody\n',
    '.env': 'TOKEN=secret\n',
  };
  for (const folder of FOLDERS.filter(() => random.oneIn(4))) files[`${folder}/.gitkeep`] = '';

  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), content);
  }

  const release = { id, directory, checksum: createHash('md5').update(blob).digest('hex') };
  world.model.releases.push(release);
  return release;
}

export function serviceJob(world: World, name: string, release: Release, count: number, crashes = false): object {
  const volume = { volume: { path: VOLUME, size: '5MB' }, maxPerAgent: 1 };
  return {
    name,
    role: ROLE,
    count,
    args: ['sh', 'instance.sh', 'service'],
    files: [{ path: release.directory, name: '.' }],
    env: {
      WITNESS: world.witnessFile,
      RELEASE: String(release.id),
      VOLUME: name === DB ? VOLUME : '',
      CRASH: crashes ? 'yes' : '',
    },
    resources: { cpus: 0.1, mem: 32 },
    restart: 'always',
    suspend: false,
    preemptible: false,
    killTimeout: '30secs',
    health: { type: 'command', command: 'test -e ready', interval: '1secs', timeout: '1mins' },
    ...(name === DB ? volume : { update: { maxSurge: 2 } }),
  };
}

/** `gated`: how many indices run until the play releases them. */
export function batchJob(world: World, batch: Batch, gated = 0, cpus = 0.1): object {
  const { name, statuses, after, isScheduled, isUrgent, isGang } = batch;
  return {
    name,
    role: ROLE,
    count: statuses.length,
    args: ['sh', 'instance.sh', 'batch', ...statuses.map(String)],
    files: [{ name: 'instance.sh', text: SCRIPT }],
    env: { WITNESS: world.witnessFile, GATED: String(gated) },
    resources: { cpus, mem: 32 },
    killTimeout: '30secs',
    after: after && { [after.name]: 'succeeded' },
    schedule: isScheduled ? '* * * * *' : undefined,
    gang: isGang,
    unreachable: isGang && 'wait',
    priority: isUrgent ? 10 : undefined,
  };
}

/** Writes a job file, and returns the arguments that apply it. */
export function applying(world: World, jobs: readonly object[]): string[] {
  const file = join(world.directory, 'jobs.json');
  writeFileSync(file, JSON.stringify(jobs));
  return ['apply', '--yes', file];
}

/**
 * `record-release.ts NAME` records the schemas and stored data of a release, with which later versions must be
 * compatible. Routes are added manually to `routes.txt`. `record-release.ts NAME COMMIT` records only the stored
 * data, with the program of that commit.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { openGround, PROGRAM } from '../e2e/ground.js';
import { recordRelease } from '../protocol/released.js';
import { releasedProgram } from './released-program.js';
import { store } from './stored-data.js';

/** Locks and reserves are recreated; sandboxes and code of jobs have no format. */
const WITHOUT = ['*.mdb-lock', 'lock.mdb', 'agent/slaves', 'agent/job-code', 'agent/bin', '*-reserve'];

async function recordData(name: string, program: string): Promise<void> {
  const ground = await openGround();
  try {
    const folder = join(ground.directory, 'stored');
    mkdirSync(folder);
    await store(ground, program, folder);
    const target = fileURLToPath(new URL(`stored/${name}.tar.gz`, import.meta.url));
    execFileSync('tar', ['-czf', target, ...WITHOUT.map((path) => `--exclude=${path}`), '-C', folder, '.']);
  } finally {
    await ground.close();
  }
}

const [name, commit] = process.argv.slice(2);
if (name === undefined) throw new Error('name the release: npm run record-release -- 0.2.0');
if (commit === undefined) {
  recordRelease();
  await recordData(name, PROGRAM);
} else {
  const released = await releasedProgram(commit);
  if ('missing' in released) throw new Error(released.missing);
  await recordData(name, released.program);
}

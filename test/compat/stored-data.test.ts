/** The current version reads all stored data of released versions. `npm run record-release` records it. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { type Ground, openGround } from '../e2e/ground.js';
import { open } from './stored-data.js';

const FOLDER = fileURLToPath(new URL('stored/', import.meta.url));

let ground: Ground;
before(async () => {
  ground = await openGround();
});
after(() => ground.close());

for (const name of readdirSync(FOLDER).filter((file) => file.endsWith('.tar.gz'))) {
  test(`reads all stored data of ${name}`, { timeout: 240_000 }, async () => {
    const folder = mkdtempSync(join(ground.directory, 'stored-'));
    execFileSync('tar', ['-xzf', join(FOLDER, name), '-C', folder]);
    await open(ground, folder);
  });
}

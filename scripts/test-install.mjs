/**
 * `npm run test:install [-- --all] [--only TEXT] [--package FILE]`: packs mete, installs it in other projects, and uses
 * it there. By default with npm; with --all also with pnpm, Yarn, Jest, other versions of Node and from a git URL.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { ensureModules } from './lib/modules.mjs';
import { npmCommand, run } from './lib/process.mjs';

const text = /** @type {const} */ ({ type: 'string' });
const { values } = parseArgs({ options: { all: { type: 'boolean' }, only: text, package: text } });
await ensureModules();
const folder = mkdtempSync(join(tmpdir(), 'mete-install-'));

async function pack() {
  const code = await run(...npmCommand(['pack', '--silent', '--pack-destination', folder]));
  if (code !== 0) throw new Error(`npm pack failed with exit code ${code}`);
  return join(folder, readdirSync(folder)[0] ?? '');
}

try {
  const env = {
    METE_INSTALL_PACKAGE: values.package === undefined ? await pack() : resolve(values.package),
    METE_INSTALL_FOLDER: folder,
    METE_INSTALL_ONLY: values.only ?? (values.all === true ? '' : undefined),
  };
  const options = ['--import', 'tsx', '--test-reporter=spec'];
  process.exitCode = await run(process.execPath, [...options, 'test/install/matrix.ts'], { env });
} finally {
  rmSync(folder, { recursive: true, force: true });
}

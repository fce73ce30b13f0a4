/**
 * `npm run api` writes docs/reference/api.md from the types of the library; with --check (a step of `npm run check`) it
 * only checks whether the file is up to date.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensureModules } from './lib/modules.mjs';
import { ROOT, say } from './lib/process.mjs';

await ensureModules();
const { apiPage } = await import('./lib/api-page.mjs');

const PAGE = join(ROOT, 'docs/reference/api.md');
if (!process.argv.includes('--check')) writeFileSync(PAGE, apiPage());
else if (readFileSync(PAGE, 'utf8') !== apiPage()) {
  say('docs/reference/api.md is out of date: run npm run api and commit it');
  process.exitCode = 1;
}

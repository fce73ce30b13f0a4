/**
 * `npm run configuration` writes docs/reference/configuration.md from the tables of settings, and cli.md beside it from
 * the help of the commands; with --check (a step of `npm run check`) it only checks whether they are up to date.
 */
import { ensureModules } from './lib/modules.mjs';
import { runTypeScript } from './lib/run-typescript.mjs';

await ensureModules();
await runTypeScript('test/daemon/settings/write-page.ts', process.argv.slice(2));

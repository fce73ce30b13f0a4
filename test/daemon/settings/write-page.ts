/** Writes the references of settings and of commands; with --check it only checks whether they are up to date. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { commandsPage } from '../../clients/cli/commands-page.js';
import { optionsPage } from '../../clients/slurm/options-page.js';
import { configurationPage } from './page.js';

const PAGES = {
  'docs/reference/configuration.md': configurationPage(),
  'docs/reference/cli.md': await commandsPage(),
  'docs/reference/slurm.md': await optionsPage(),
};

for (const [path, wanted] of Object.entries(PAGES)) {
  if (!process.argv.includes('--check')) {
    writeFileSync(path, wanted);
  } else if (!existsSync(path) || readFileSync(path, 'utf8') !== wanted) {
    process.stdout.write(`${path} is out of date: run npm run configuration and commit it\n`);
    process.exitCode = 1;
  }
}

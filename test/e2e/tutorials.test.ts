/**
 * The recorded sessions of the tutorials, each on a real cluster. `METE_REWRITE=1` records them again. Ids, ports,
 * times, rates, versions and the width of columns may differ.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { ROOT } from '../../scripts/lib/process.mjs';
import { splitLine } from '../../src/clients/cli/completion/shell-words.js';
import { meteIn } from '../clients/cli/run-mete.js';
import { openGround, waitFor } from './ground.js';

const TUTORIALS = ['docs/start/quickstart.md', 'docs/operate/first-steps.md'];
const UP = /`(mete up [^`]*)`/;
/** A command, and its output up to the next command or the end of the block. */
const STEP = /^\$ (.*)\n((?:(?!\$ |```).*\n)*)/gm;
const DOCUMENTED = '127.0.0.1:5050';
const READS = /^mete (?:agents|tasks|logs|status)\b/;
const WITHOUT_ERRORS = / 2> \/dev\/null$/;
const IS_RECORDING = process.env['METE_REWRITE'] !== undefined;

function withoutDetails(text: string): string {
  return text
    .replace(/[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'ID')
    .replace(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(?:Z|[+-]\d\d:\d\d)/g, 'TIME')
    .replace(/127\.0\.0\.1:\d+/g, 'ADDRESS')
    .replace(/\b\d+\.\d+\.\d+\b/g, 'RELEASE')
    .replace(/\b\d+[smh]\b/g, 'AGE')
    .replace(/\bS[01]\b/g, 'AGENT')
    .replace(/^User +\S+$/m, 'USER')
    .replace(/\b(?:WAITING|STARTING|RUNNING), \d+\//g, 'PROGRESS')
    .replace(/, [\d.,]+ \w* ?points\/s/, 'RATE')
    .replace(/ +/g, ' ')
    .trimEnd();
}

for (const path of TUTORIALS) {
  test(`the commands of ${path} print what it shows`, { timeout: 300_000 }, async (t) => {
    const page = readFileSync(join(ROOT, path), 'utf8');
    const ground = await openGround();
    t.after(() => ground.close());
    const up = splitLine(`${UP.exec(page)![1]} `).words.slice(1);
    const cluster = ground.start([...up, '--port', '0', '--log-level', 'warn']);
    const address = /^mete master on http:\/\/([^,]+),/;
    const [, master = ''] = await waitFor('the cluster', () => address.exec(cluster.output.stdout));
    const surroundings = { columns: 80, environment: { XDG_CONFIG_HOME: ground.directory } };
    const run = async (command: string): Promise<string> => {
      const { words } = splitLine(`${command.replace(WITHOUT_ERRORS, '').replaceAll(DOCUMENTED, master)} `);
      const { screen, out } = await meteIn(surroundings, ...words.slice(1));
      return (WITHOUT_ERRORS.test(command) ? out : screen).trimEnd().replaceAll(master, DOCUMENTED);
    };
    await run(`mete context set local --master ${DOCUMENTED}`);
    const steps: string[] = [];
    for (const [, command = '', shown = ''] of page.matchAll(STEP)) {
      if (IS_RECORDING) await sleep(1000);
      let printed = await run(command);
      // The cluster may need a moment for what is shown.
      for (let more = 300; READS.test(command) && more > 0 && !IS_RECORDING; more--) {
        if (withoutDetails(printed) === withoutDetails(shown)) break;
        await sleep(100);
        printed = await run(command);
      }
      if (!IS_RECORDING) assert.equal(withoutDetails(printed), withoutDetails(shown), command);
      steps.push(`$ ${command}\n${printed === '' ? '' : `${printed}\n`}`);
    }
    assert.ok(steps.length > 5, 'the page has a session');
    if (IS_RECORDING)
      writeFileSync(
        join(ROOT, path),
        page.replace(STEP, () => steps.shift()!),
      );
  });
}

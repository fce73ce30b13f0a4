/**
 * The recorded session of a new operator in docs/operate/operations.md, on a real cluster. `METE_REWRITE=1` records it
 * again. Ids, ports, times and the width of columns may differ.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../../scripts/lib/process.mjs';
import { splitLine } from '../../src/clients/cli/completion/shell-words.js';
import { meteIn } from '../clients/cli/run-mete.js';
import { openGround, waitFor } from './ground.js';

const PAGE = join(ROOT, 'docs', 'operate/operations.md');
const SESSION = /(## The first five minutes[^]*?`(mete up [^`]*)`[^]*?```console\n)([^]*?)```/;
const DOCUMENTED = '127.0.0.1:5050';
const READS = /^mete (?:agents|tasks|logs|status)\b/;
const BACKGROUND = / > \/dev\/null &$/;

interface Step {
  readonly command: string;
  readonly output: string;
}

function stepsOf(text: string): Step[] {
  return text.split(/^\$ /m).slice(1).map((step) => {
    const [command = '', ...output] = step.split('\n');
    return { command, output: output.join('\n').trimEnd() };
  });
}

function withoutDetails(text: string): string {
  return text
    .replace(/[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'ID')
    .replace(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(?:Z|[+-]\d\d:\d\d)/g, 'TIME')
    .replace(/127\.0\.0\.1:\d+/g, 'ADDRESS')
    .replace(/\b\d+[smh]\b/g, 'AGE')
    .replace(/\bS[01]\b/g, 'AGENT')
    .replace(/^User +\S+$/m, 'USER')
    .replace(/ +/g, ' ');
}

test('the first five minutes of a new operator', { timeout: 300_000 }, async (t) => {
  const page = readFileSync(PAGE, 'utf8');
  const [, before = '', up = '', recorded = ''] = SESSION.exec(page) ?? [];
  const ground = await openGround();
  t.after(() => ground.close());
  const cluster = ground.start([...splitLine(`${up} `).words.slice(1), '--port', '0', '--log-level', 'warn']);
  const address = /^mete master on http:\/\/([^,]+),/;
  const [, master = ''] = await waitFor('the cluster', () => address.exec(cluster.output.stdout));
  const surroundings = { columns: 80, environment: { XDG_CONFIG_HOME: ground.directory } };
  const run = async (command: string): Promise<string> => {
    const { words } = splitLine(`${command.replaceAll(DOCUMENTED, master)} `);
    const { screen } = await meteIn(surroundings, ...words.slice(1));
    return screen.trimEnd().replaceAll(master, DOCUMENTED);
  };
  const isRecording = process.env['METE_REWRITE'] !== undefined;
  const steps: Step[] = [];
  const background: Promise<string>[] = [];
  for (const { command, output } of stepsOf(recorded)) {
    if (BACKGROUND.test(command)) {
      background.push(run(command.replace(BACKGROUND, '')));
      await waitFor('its task', async () => (await run('mete tasks --state running')).includes('TASK_RUNNING'));
      steps.push({ command, output: '' });
      continue;
    }
    let printed = await run(command);
    // The cluster may need a moment for what is shown.
    for (let more = 100; READS.test(command) && more > 0 && !isRecording; more--) {
      if (withoutDetails(printed) === withoutDetails(output)) break;
      await new Promise((resolve) => setTimeout(resolve, 100));
      printed = await run(command);
    }
    steps.push({ command, output: printed });
    if (!isRecording) assert.equal(withoutDetails(printed), withoutDetails(output), command);
  }
  await Promise.all(background);
  assert.ok(steps.length > 8, 'the page has a session');
  if (!isRecording) return;
  const session = steps.map(({ command, output }) => `$ ${command}\n${output === '' ? '' : `${output}\n`}`).join('');
  writeFileSync(PAGE, page.replace(SESSION, () => `${before}${session}\`\`\``));
});

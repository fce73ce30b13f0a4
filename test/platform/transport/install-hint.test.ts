/** Which release of uWebSockets.js mete recommends. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { installHint } from '../../../src/platform/transport/load-uws.js';

test('the hint has the command of the manual for each Node, and guesses none for an unknown one', () => {
  const page = readFileSync(new URL('../../../docs/operate/deploy.md', import.meta.url), 'utf8');

  for (const node of [22, 24, 26]) {
    const [, command] = new RegExp(`^\\| [\\d, ]*${node}[\\d, ]*\\| \`(.*?)\``, 'm').exec(page);
    assert.ok(installHint(node).endsWith(command), installHint(node));
  }
  assert.match(installHint(26), /#v20\.67\.0$/);
  assert.doesNotMatch(installHint(28), /npm install/);
});

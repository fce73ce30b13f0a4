/** Scenario scripts as editors save them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseScript, printScript } from '../../src/sim/scenarios/script-parse.js';

test('spaces at the end of lines mean nothing', () => {
  const lines = ['# an agent', 'agent a1 cpus:4;mem:64 ping=5s', '----', 'a1 registered', '', 'advance 1s', '----', ''];
  const spaced = parseScript(lines.join(' \t\n'));
  assert.deepEqual(spaced, parseScript(lines.join('\n')));
  assert.equal(spaced.length, 2);
  assert.match(
    printScript(
      spaced,
      spaced.map(({ output }) => output),
    ),
    /^----\na1 registered$/m,
  );
});

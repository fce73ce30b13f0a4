/** Which calls of a file load modules, and what they may name. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadsIn, needsSloppyMode } from '../../src/framework/modules/shell/code-loads.js';
import fc from '../property.js';

/** Statements, and the requests of their loads with a star for each computed part. */
const STATEMENTS: readonly (readonly [code: string, ...requests: string[]])[] = [
  ["require('./ü b');", './ü b'],
  ["x = [...require('a')];", 'a'],
  ["require('./a/' + f(1, ')') + '.js');", './a/*.js'],
  ['import(/* hint */ `./${a}/${b}.json`, {});', './*/*.json'],
  ["require(a?.b === 'c' ? './d' : './e');", './d', './e'],
  ['require.resolve(a ?? b);', '*'],
  ["x = 'require(a)' + `import(b)` + /require(c)/;"],
  ['// require(a)'],
  ['a.require(b); ({ import(c) {} });'],
  ['((require) => require(a))();'],
];

test('loads are found in code only, whatever surrounds them', async () => {
  const property = fc.property(fc.array(fc.constantFrom(...STATEMENTS)), async (statements) => {
    const text = statements.map(([code]) => code).join('\n');
    const loads = await loadsIn('a.js', text, 'all');

    assert.ok(loads.every(({ at, callee }) => text.startsWith(callee, at)));
    assert.deepEqual(
      loads.flatMap(({ requests }) => requests.map((parts) => parts.join('*'))),
      statements.flatMap(([, ...requests]) => requests),
    );
  });
  await fc.assert(property, { numRuns: 40 });
});

test('only an assignment to an undeclared variable needs sloppy mode', async () => {
  for (const text of ['a = 1', 'for (a of b);', '// class = return in default of null = true in\na = 1']) {
    assert.equal(await needsSloppyMode('a.js', text), true, text);
  }
  for (const text of ['var b, a = 1', '(a) => (a = 1)', 'exports = module.exports = a', "'a = 1'; a == 1"]) {
    assert.equal(await needsSloppyMode('a.js', text), false, text);
  }
});

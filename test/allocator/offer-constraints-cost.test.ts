/**
 * Compares our estimate of the size of RE2 programs with sizes measured with RE2 (release 2020-07-06, 64-bit Linux).
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RE2JS } from 're2js';
import { DEFAULT_RE2_MAX_PROGRAM_SIZE as BOUND } from '../../src/allocator/filters/offer-constraints.js';
import { instructionBudget, programSize } from '../../src/allocator/filters/offer-constraints-cost.js';

/** Expression and size of its program. */
const MEASURED: [string, number][] = [
  ['', 4],
  ['a', 5],
  ['^abc', 4],
  ['^abc$', 4],
  ['^(abc)$', 7],
  ['^a+$', 4],
  ['^[a-z]+x', 5],
  ['(?i)abc', 7],
  ['(?i)kiss', 15],
  ['.', 12],
  ['.*', 12],
  ['[^a]', 12],
  ['\\d+', 6],
  ['\\w*', 7],
  ['é', 6],
  ['[é-ü]', 6],
  ['日本', 10],
  ['[日本]+', 10],
  ['[^0-9]*', 12],
  ['a|b|c', 5],
  ['abc|abd|x', 8],
  ['(?:a|b)*', 5],
  ['(a|b|cd){12}', 64],
  ['(a?){20}', 84],
  ['(a+){10}', 44],
  ['(a+){24}', 100],
  ['(a+){25}', 104],
  ['(a+){50}', 204],
  ['a{100}', 104],
  ['[a-z]{97}', 101],
  ['rack-[0-9]+', 11],
  ['host[0-9]{1,4}\\.example\\.com', 27],
  ['(foo|bar|baz)-(east|west)-[1-3][a-d]?', 28],
  ['192.168.(1[0-9]|3[4-7]|[1-9]|4[2-9]|[1-4][0-9]|5[3-8]|20[4-7]|53[0-5]).1', 54],
  ['(?s).{8}', 60],
  ['\\bnode\\b', 10],
  ['x*?y+?z??', 10],
  ['(?:(?:ab)?c){3,5}', 26],
  ['[[:alpha:]_][[:alnum:]_]{0,15}', 66],
  ['(a(b(c(d)?)?)?)?', 20],
];

for (const [regex, measured] of MEASURED) {
  test(`[A97] the size of /${regex}/ is about that of RE2`, () => {
    const size = programSize(RE2JS.compile(regex));
    assert.ok(Math.abs(size - measured) <= Math.max(8, measured / 4), `${size} instead of ${measured}`);
    assert.equal(size > BOUND, measured > BOUND, 'on the same side of the default bound');
  });
}

test('[A97] the program may use two thirds of the memory: 416 bytes and 8 per instruction', () => {
  assert.equal(instructionBudget(4096), 289);
  assert.equal(instructionBudget(1152), 44);
  assert.equal(instructionBudget(1151), 43);
  assert.equal(instructionBudget(636), 1);
  assert.equal(instructionBudget(100), 0);
  assert.equal(instructionBudget(0), Infinity);
});

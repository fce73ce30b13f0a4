/** Which exports of a module can change after its evaluation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lateAssignedNames } from '../../src/framework/modules/shell/function-assignments.js';

test('an assignment during the evaluation does not count', () => {
  const early = ['', 'a = 1; a++', '(function (b) { b.c = 1; })(a || (a = {}))', '(() => (a = 1))()', 'a = await b'];
  for (const code of [...early, 'class B { static c = a++; static { a++; } }', '() => (a.b = 1)']) {
    assert.deepEqual(lateAssignedNames(`export var a; ${code}`), [], code);
  }
});

test('an assignment that can run later counts, under each exported name', () => {
  const inFunction = ['a ??= 1', '--a', '[, ...a] = b', '({ b: [a = 1] } = c)', 'for (a of b);', '(() => a++)()'];
  const others = ['class B { c = a++; }', '(async () => (a = await b))()', '(function b() { a++; c(b); })()'];
  for (const code of [...inFunction.map((one) => `function f() { ${one} }`), ...others, 'b(() => a++)']) {
    assert.deepEqual(lateAssignedNames(`let a = 0; export { a as "z" }; ${code}`), ['a', 'z'], code);
  }
});

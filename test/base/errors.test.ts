/** Errors name field, value, reason and hint, and print any value on one line. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ERRORS, MeteError, printValue } from '../../src/base/errors.js';

test('an error has its parts as fields and in its message', () => {
  const cause = new RangeError('deep');
  const error = new MeteError('INVALID_QUOTA', {
    field: 'limits.cpus',
    value: -1,
    reason: 'it is negative',
    hint: 'give a number >= 0',
    cause,
  });
  assert.ok(error instanceof Error);
  assert.equal(error.name, 'MeteError');
  assert.equal(error.message, 'INVALID_QUOTA: limits.cpus -1: it is negative; give a number >= 0');
  assert.equal(error.code, 'INVALID_QUOTA');
  assert.equal(error.field, 'limits.cpus');
  assert.equal(error.value, -1);
  assert.equal(error.reason, 'it is negative');
  assert.equal(error.hint, 'give a number >= 0');
  assert.equal(error.cause, cause);
  assert.match(error.stack ?? '', /errors\.test/);
});

test('the cause is optional', () => {
  const error = new MeteError('INTERNAL', { field: 'x', value: 1, reason: 'r', hint: 'm' });
  assert.equal('cause' in error, false);
});

test('every code has a status, a retry rule and a one-line summary', () => {
  for (const [code, { httpStatus, retry, summary }] of Object.entries(ERRORS)) {
    assert.match(code, /^[A-Z]+(_[A-Z]+)*$/);
    assert.ok(httpStatus >= 400 && httpStatus < 600, code);
    assert.equal(typeof retry, 'boolean');
    assert.match(summary, /^[A-Z][^\n]+\.$/);
  }
});

test('values of any type print on one line', () => {
  const cyclic: Record<string, unknown> = {};
  cyclic['self'] = cyclic;
  const printed: readonly [unknown, string][] = [
    ['a\nb', '"a\\nb"'],
    [1.5, '1.5'],
    [NaN, 'NaN'],
    [-0, '0'],
    [true, 'true'],
    [undefined, 'undefined'],
    [null, 'null'],
    [12n, '12n'],
    [Symbol('s'), 'Symbol(s)'],
    [{ a: [1] }, '{"a":[1]}'],
    [{ toJSON: () => undefined }, '[object Object]'],
    [cyclic, '[object Object]'],
    [assert.equal, 'function strictEqual'],
    [() => 1, 'function (anonymous)'],
  ];
  for (const [value, text] of printed) assert.equal(printValue(value), text);
});

test('long values are cut at a character boundary', () => {
  assert.equal(printValue('x'.repeat(100000)), `"${'x'.repeat(118)}…`);
  const emoji = printValue('💾'.repeat(1000));
  assert.equal(emoji, `"${'💾'.repeat(59)}…`);
  assert.equal(printValue(Array.from({ length: 1000 }, (_, i) => i)).length, 120);
});

test('errors of another copy of the module are instances, other errors are not', async () => {
  const copy = (await import(`${'../../src/base/errors.js'}?copy`)) as { MeteError: typeof MeteError };
  assert.notEqual(copy.MeteError, MeteError);
  const error = new copy.MeteError('NOT_FOUND', { field: 'f', value: 1, reason: 'r', hint: 'h' });
  assert.ok(error instanceof MeteError);
  assert.ok(!(new Error('x') instanceof MeteError));
});

test('[B96] errors do not repeat the content of secrets', () => {
  const detail = { value: 's3cret', reason: 'it is not bytes', hint: 'give bytes' };
  for (const field of ['task.command.environment.variables[0].secret.value.data', 'image.docker.config']) {
    const error = new MeteError('INVALID_MESSAGE', { field, ...detail });
    assert.ok(!JSON.stringify([error, error.message]).includes('s3cret'), field);
  }
});

test('no part of a message can control a terminal', () => {
  const error = new MeteError('NOT_FOUND', { field: 'a\x1b[31m', value: '\x9b2J', reason: 'b\r', hint: 'c\x07' });

  assert.equal(error.message, String.raw`NOT_FOUND: a\x1b[31m "\x9b2J": b\x0d; c\x07`);
});

/** JSON bodies: syntax errors and encodings. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJsonBody } from '../../../src/platform/http/json-body.js';
import { REJECTED_FORMS, SAVED_FORMS } from '../../base/saved-forms.js';
import { inSmallHeap } from '../../base/small-heap.js';

test('reports the line and text of a syntax error', () => {
  const cases = [
    ['[1 x', 1, 'x'],
    ['[1\n x\n]', 2, 'x'],
    ['\n\n[1\n\nx]\n\n', 5, 'x]'],
    ['{"a":\n1,\n', 3, ''],
  ] as const;
  for (const [text, line, near] of cases) {
    const reason = `Failed to parse body into JSON: syntax error at line ${line} near: ${near}`;
    assert.throws(() => parseJsonBody(Buffer.from(text)), { code: 'INVALID_MESSAGE', reason });
  }
});

test('rejects lone surrogates, which have no UTF-8, like Mesos', () => {
  const pair = String.raw`\ud83d\uDE00`;
  for (const text of [`["${pair}"]`, String.raw`["\\ud83d", "\\udc00"]`, `["\\\\${pair}"]`]) {
    assert.deepEqual(parseJsonBody(Buffer.from(text)), JSON.parse(text), text);
  }
  const lone = [String.raw`caf\udce9`, String.raw`\uD83D`, `${pair}${pair.slice(6)}`, `${pair.slice(0, 6)}${pair}`];
  for (const text of [...lone, String.raw`\\ud83d\ude00`, String.raw`\ud83d\\ude00`]) {
    const body = Buffer.from(`{"id":\n"${text}"}`);
    const reason = /^Failed to parse body into JSON: syntax error at line 2 near: \\ud/i;
    assert.throws(() => parseJsonBody(body), { code: 'INVALID_MESSAGE', reason }, text);
    assert.deepEqual(parseJsonBody(body, { allowsSurrogates: true }), JSON.parse(String(body)));
  }
});

test('counts the lines of a large body with little memory', async () => {
  const lines = `
    const body = Buffer.alloc(24 * 2 ** 20, '\\n');
    body.write('[1');
    body.write('x', body.length - 1);
    try { parseJsonBody(body); } catch (error) { console.log(error.message); }`;
  const said = await inSmallHeap(150, { 'platform/http/json-body.ts': 'parseJsonBody' }, lines);
  assert.match(said, /syntax error at line 25165822 near: x/);
});

test('reads bodies in all saved forms of UTF-8, and rejects other encodings', () => {
  const value = { role: 'größe', weight: 2 };
  for (const [form, save] of Object.entries(SAVED_FORMS)) {
    assert.deepEqual(parseJsonBody(save(JSON.stringify(value, null, 1))), value, form);
  }
  const reason = 'Failed to parse body into JSON: it is not UTF-8 text';
  for (const save of Object.values(REJECTED_FORMS)) {
    assert.throws(() => parseJsonBody(save(JSON.stringify(value))), { code: 'INVALID_MESSAGE', reason });
  }
  // The nesting depth is checked after decoding.
  const deep = Buffer.from(`\ufeff{"a": "\\"", "b": ${'['.repeat(300)}`);
  assert.throws(() => parseJsonBody(deep), { code: 'INVALID_MESSAGE', reason: /line 1 near: .*more than 200 levels/ });
});

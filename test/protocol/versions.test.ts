/** Protocol versions: released peers and current ones understand each other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeFrame, encodeFrames } from '../../src/protocol/codec/codec.js';
import { adapted } from '../../src/protocol/codec/adapted.js';
import { formOf } from '../../src/protocol/stored/checkpoint.js';
import { compileChecks } from '../../src/protocol/schema/check-compiler.js';
import { MESSAGES, type Message, OPCODES } from '../../src/protocol/messages/messages.js';
import { messageNodesAt, readableBy } from '../../src/protocol/codec/older-peers.js';
import { integer, list, object, oneOf, optional, since, type TaskId, text } from '../../src/protocol/schema/schema.js';
import { nodeOf } from '../../src/protocol/schema/shape.js';
import { announcedVersion, commonVersion, limitsAt, nodesAt, PROTOCOL_VERSION } from '../../src/protocol/versions.js';
import { versionFinder } from '../../src/protocol/stored/stored-version.js';
import { withoutUnknownFields } from '../../src/protocol/codec/unknown-fields.js';
import { Packr } from 'msgpackr';
import fc from '../property.js';
import { anyMessage } from './arbitraries.js';
import { breaksOf, releases } from './released.js';

test('current schemas are compatible with released peers in both directions', () => {
  assert.ok(releases().length > 0);
  for (const release of releases()) assert.deepEqual(breaksOf(release), [], `version ${release.protocolVersion}`);
});

test('detects an unmarked change at any depth', () => {
  const [release] = releases();
  const json = JSON.stringify(release);
  const without = (part: string): string[] => {
    assert.ok(json.includes(part), part);
    return breaksOf(JSON.parse(json.replace(part, '')) as typeof release & object);
  };
  const next = Math.max(PROTOCOL_VERSION, 2);
  const [field] = without('"gracePeriodMs?":{"kind":"number"}');
  assert.match(field ?? '', new RegExp(`gracePeriodMs is new: .*since\\(${next}, optional`));
  const [word] = without('"TASK_FINISHED",');
  assert.match(word ?? '', /has the new word TASK_FINISHED/);
  const changed = breaksOf(JSON.parse(json.replaceAll('"most":65536', '"most":65535')) as typeof release & object);
  assert.match(changed[0] ?? '', /is sent with up to 65536 to peers that take 65535/);
  const gone = breaksOf(JSON.parse(json.replaceAll('"name":', '"title":')) as typeof release & object);
  assert.ok(
    gone.some((line) => /title is gone/.test(line)),
    gone.join('\n'),
  );
});

const part = object(
  {
    name: text('Name.'),
    color: since(2, optional(text('Color.'))),
    size: oneOf(['S', 'M', 'XL'], 'Size.', undefined, { XL: { since: 2, instead: 'M' } }),
    tags: optional(list(oneOf(['OLD', 'NEW'], 'Tag.', undefined, { NEW: { since: 3 } }), 'Tags.')),
  },
  'A part.',
);
const whole = object({ parts: list(part, 'Parts.'), count: since(3, optional(integer('Number.'))) }, 'All.');
const node = nodeOf(whole);
const value = { count: 1, parts: [{ name: 'a', color: 'red', size: 'XL', tags: ['OLD', 'NEW'] }] };

test('removes or replaces fields and words that a version lacks, at any depth', () => {
  const at = (version: number): unknown => adapted(nodesAt(version)(node), value);
  assert.deepEqual(at(1), { parts: [{ name: 'a', size: 'M', tags: ['OLD'] }] });
  assert.deepEqual(at(2), { parts: [{ name: 'a', color: 'red', size: 'XL', tags: ['OLD'] }] });
  assert.deepEqual(at(3), value);
  for (const version of [1, 2, 3]) {
    const [strict] = compileChecks([nodesAt(version)(node)]);
    assert.equal(strict!(at(version)), true, `a peer of version ${version} takes it`);
    assert.equal(strict!(value), version === 3);
  }
});

test('stored data names the first version that can read it', () => {
  const versionOf = versionFinder([node]);
  assert.equal(versionOf(0, { parts: [{ name: 'a', size: 'M', tags: ['OLD'] }] }), 1);
  assert.equal(versionOf(0, { parts: [{ name: 'a', size: 'XL' }] }), 2);
  assert.equal(versionOf(0, { parts: [{ name: 'a', size: 'S', color: 'red' }] }), 2);
  const record = { type: 'BOOT', bootId: 'x' } as const;
  assert.equal(formOf(record), 2, 'the first release can read it');
});

test('messages of the first release reach its peers unchanged', () => {
  const strict = compileChecks([...messageNodesAt(1).values()]);
  const checks = new Map([...messageNodesAt(1).keys()].map((type, i) => [type, strict[i]!]));
  fc.assert(
    fc.property(anyMessage, (message) => {
      const frames = encodeFrames([message], { protocolVersion: 1 });
      const [read] = frames.flatMap(decodeFrame);
      if (read !== undefined) assert.equal(checks.get(read.type)!(read), true);
      else assert.ok(!checks.has(message.type), `${message.type} is not sent`);
    }),
    { numRuns: 300 },
  );
});

test('a message over the limits of an older peer is not sent, and the error names the field', () => {
  const long = 'x'.repeat(limitsAt(1).textLength + 1) as TaskId;
  const kill = (taskId: TaskId): Message => ({ type: 'KILL', taskId });
  const messages: Message[] = [kill('a' as TaskId), kill(long), { type: 'REVIVE' }];
  const refused: string[] = [];
  const sent = readableBy(1, messages, ({ type }, { field, reason }) => refused.push(`${type} ${field}: ${reason}`));
  assert.deepEqual(sent, [messages[0], messages[2]]);
  const wanted = /^KILL KILL\.taskId\.length: it has more than 65536 characters \(the receiver runs an older version/;
  assert.match(refused.join('\n'), wanted);
});

test('ignores unknown fields of newer peers at any depth; validates known ones', () => {
  const packr = new Packr({ useRecords: true, structuredClone: false });
  const body = { taskId: 't', priority: 3, killPolicy: { gracePeriodMs: 5, signal: { name: 'INT' } } };
  const [read] = decodeFrame(packr.pack([OPCODES.KILL, body]));
  assert.deepEqual(read, { type: 'KILL', taskId: 't', killPolicy: { gracePeriodMs: 5 } });
  assert.throws(() => decodeFrame(packr.pack([OPCODES.KILL, { ...body, taskId: 1 }])), /KILL\.taskId/);
  const known = { type: 'KILL', taskId: 't' };
  assert.equal(withoutUnknownFields(nodeOf(MESSAGES.KILL), known), known, 'no copy without unknown fields');
});

test('a connection uses the latest version that both sides support', () => {
  assert.deepEqual(['7', '2', '1', '0', '-1', 'x', '', undefined].map(announcedVersion), [7, 2, 1, 1, 1, 1, 1, 1]);
  assert.deepEqual([undefined, 1, 99].map(commonVersion), [PROTOCOL_VERSION, 1, PROTOCOL_VERSION]);
});

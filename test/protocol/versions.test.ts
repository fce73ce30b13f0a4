/** Protocol versions: released peers and current ones understand each other. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { decodeFrame, encodeFrames } from '../../src/protocol/codec/codec.js';
import { adapted } from '../../src/protocol/codec/adapted.js';
import { compileChecks } from '../../src/protocol/schema/check-compiler.js';
import { MESSAGES, OPCODES } from '../../src/protocol/messages/messages.js';
import { messageNodesAt } from '../../src/protocol/codec/older-peers.js';
import {
  integer,
  list,
  object,
  OLDEST_VERSION,
  oneOf,
  optional,
  since,
  text,
} from '../../src/protocol/schema/schema.js';
import { nodeOf } from '../../src/protocol/schema/shape.js';
import {
  announcedVersion,
  commonVersion,
  nodesAt,
  PROTOCOL_VERSION,
  versionRefusal,
} from '../../src/protocol/versions.js';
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
  const next = Math.max(PROTOCOL_VERSION, OLDEST_VERSION + 1);
  const [field] = without('"gracePeriodMs?":{"kind":"number"}');
  assert.match(field ?? '', new RegExp(`gracePeriodMs is new: .*since\\(${next}, optional`));
  const [word] = without('"TASK_FINISHED",');
  assert.match(word ?? '', /has the new word TASK_FINISHED/);
  const changed = breaksOf(JSON.parse(json.replaceAll('"most":1000000,', '"most":99999,')) as typeof release & object);
  assert.match(changed[0] ?? '', /is limited to 1000000, released with 99999/);
  const gone = breaksOf(JSON.parse(json.replaceAll('"name":', '"title":')) as typeof release & object);
  assert.ok(
    gone.some((line) => /title is gone/.test(line)),
    gone.join('\n'),
  );
});

const part = object(
  {
    name: text('Name.'),
    color: since(11, optional(text('Color.'))),
    size: oneOf(['S', 'M', 'XL'], 'Size.', undefined, { XL: { since: 11, instead: 'M' } }),
    tags: optional(list(oneOf(['OLD', 'NEW'], 'Tag.', undefined, { NEW: { since: 12 } }), 'Tags.')),
  },
  'A part.',
);
const whole = object({ parts: list(part, 'Parts.'), count: since(12, optional(integer('Number.'))) }, 'All.');
const node = nodeOf(whole);
const value = { count: 1, parts: [{ name: 'a', color: 'red', size: 'XL', tags: ['OLD', 'NEW'] }] };

test('removes or replaces fields and words that a version lacks, at any depth', () => {
  const at = (version: number): unknown => adapted(nodesAt(version)(node), value);
  assert.deepEqual(at(10), { parts: [{ name: 'a', size: 'M', tags: ['OLD'] }] });
  assert.deepEqual(at(11), { parts: [{ name: 'a', color: 'red', size: 'XL', tags: ['OLD'] }] });
  assert.deepEqual(at(12), value);
  for (const version of [10, 11, 12]) {
    const [strict] = compileChecks([nodesAt(version)(node)]);
    assert.equal(strict!(at(version)), true, `a peer of version ${version} takes it`);
    assert.equal(strict!(value), version === 12);
  }
});

test('messages of the last release reach its peers unchanged', async () => {
  const strict = compileChecks([...messageNodesAt(OLDEST_VERSION).values()]);
  const checks = new Map([...messageNodesAt(OLDEST_VERSION).keys()].map((type, i) => [type, strict[i]!]));
  await fc.assert(
    fc.property(anyMessage, (message) => {
      const frames = encodeFrames([message], { protocolVersion: OLDEST_VERSION });
      const [read] = frames.flatMap(decodeFrame);
      if (read !== undefined) assert.equal(checks.get(read.type)!(read), true);
      else assert.ok(!checks.has(message.type), `${message.type} is not sent`);
    }),
    { numRuns: 300 },
  );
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
  assert.deepEqual(['7', '2', '1', '0', '-1', 'x', '', undefined].map(announcedVersion), [7, 2, 1, 0, 0, 0, 0, 0]);
  assert.deepEqual([undefined, 1, 99].map(commonVersion), [PROTOCOL_VERSION, 1, PROTOCOL_VERSION]);
});

test('the refusal of an older peer names the release of this package, and fits what clients show', () => {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
  const minor = version.split('.', 2).join('.');
  assert.equal(versionRefusal(OLDEST_VERSION), null);
  for (const older of [0, 2, OLDEST_VERSION - 1]) {
    const refusal = versionRefusal(older)!;
    assert.ok(refusal.includes(`too old for mete ${minor}.`) && refusal.length <= 200, refusal);
  }
});

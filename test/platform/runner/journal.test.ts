/** Journals: round trip, truncated tails, and equal digests of replays. */
import assert from 'node:assert/strict';
import {
  appendFileSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { crc32 } from 'node:zlib';
import fc from '../../property.js';
import { MeteError } from '../../../src/base/errors.js';
import { createJournal, type JournalOptions } from '../../../src/platform/runner/journal.js';
import { digestOf } from '../../../src/platform/runner/journal-digest.js';
import { frameOf, JOURNAL_VERSION, MAGIC, packValue } from '../../../src/platform/runner/journal-format.js';
import { openJournal, type TornTail } from '../../../src/platform/runner/journal-reader.js';
import { replay } from '../../../src/platform/runner/replay.js';
import { createRunner } from '../../../src/platform/runner/runner.js';
import {
  createHandClock,
  received,
  type Toy,
  toyCore,
  type ToyEffect,
  type ToyEvent,
  type ToyState,
} from './fixtures.js';

const folder = mkdtempSync(join(tmpdir(), 'mete-journal-'));
after(() => {
  rmSync(folder, { recursive: true });
});

const header = { program: '1.2.3', core: 'toy', config: { limit: Infinity }, engine: 'typescript', seed: 7 };
let files = 0;

function write(turns: readonly (readonly unknown[])[], options: Partial<JournalOptions> = {}): string {
  const path = join(folder, `journal-${++files}`);
  const journal = createJournal<unknown>({ path, header, ...options });
  for (const turn of turns) {
    for (const event of turn) journal.append(event);
    journal.commit(false);
  }
  journal.close();
  return path;
}

function read(path: string): { events: unknown[]; turns: number; torn: TornTail | null } {
  const reader = openJournal<unknown>(path);
  const events: unknown[] = [];
  let turns = 0;
  const torn = reader.eachTurn((turn) => {
    events.push(...turn);
    turns++;
  });
  reader.close();
  return { events, turns, torn };
}

test('round trip of events with bytes, infinities, undefined and nested lists', () => {
  const events = [
    { type: 'A', at: 1_700_000_000_000, bytes: new Uint8Array([0, 255]), none: new Uint8Array(0) },
    { type: 'A', at: 1.5, most: Infinity, least: -Infinity, nothing: undefined, nil: null },
    { type: 'B', at: 2 ** 52, list: [undefined, [1, 'ä€😀'], {}], long: 'x'.repeat(70_000) },
  ];
  const path = write([[events[0], events[1]], [events[2]]]);
  assert.deepEqual(read(path), { events, turns: 2, torn: null });
  assert.deepEqual(openJournal(path).header, { version: JOURNAL_VERSION, ...header });
  const [first] = read(path).events as { bytes: unknown }[];
  assert.equal(Object.getPrototypeOf(first?.bytes), Uint8Array.prototype);
});

test('only its user can read a journal: it has passwords in the URIs of tasks', () => {
  assert.equal(statSync(write([])).mode & 0o777, 0o600);
});

test('a journal without events is valid', () => {
  assert.deepEqual(read(write([[], []])), { events: [], turns: 0, torn: null });
});

test('a truncated tail is reported and skipped, wherever it is cut', () => {
  const path = write([[{ type: 'A', at: 1 }], [{ type: 'B', at: 2 }]]);
  const whole = readFileSync(path);
  const secondAt = whole.length - frameOf(packValue([{ type: 'B', at: 2 }])).length;
  for (let size = secondAt + 1; size < whole.length; size++) {
    writeFileSync(path, whole);
    truncateSync(path, size);
    const { events, torn } = read(path);
    assert.deepEqual(events, [{ type: 'A', at: 1 }]);
    assert.equal(torn?.atByte, secondAt);
    assert.equal(torn.bytes, size - secondAt);
    assert.match(torn.reason, /truncated/);
  }
});

test('a frame with a wrong checksum or length counts as a truncated tail', () => {
  const path = write([[{ type: 'A', at: 1 }]]);
  const whole = readFileSync(path);
  const flipped = Uint8Array.from(whole);
  flipped[whole.length - 1]! ^= 1;
  writeFileSync(path, flipped);
  assert.match(read(path).torn?.reason ?? '', /checksum/);
  writeFileSync(path, whole);
  appendFileSync(path, Uint8Array.of(255, 255, 255, 255, 0, 0, 0, 0));
  assert.match(read(path).torn?.reason ?? '', /exceeds the limit/);
});

test('any bytes are a valid journal or give INVALID_JOURNAL', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 64 }), fc.boolean(), (bytes, withMagic) => {
      const path = join(folder, 'garbage');
      writeFileSync(path, withMagic ? Buffer.concat([MAGIC, bytes]) : bytes);
      assert.throws(
        () => openJournal(path),
        (error) => error instanceof MeteError && error.code === 'INVALID_JOURNAL',
      );
    }),
    { numRuns: 200 },
  );
});

test('reports another version, a missing file and an unwritable file', () => {
  const path = join(folder, 'version');
  writeFileSync(path, Buffer.concat([MAGIC, frameOf(packValue({ version: 99 }))]));
  assert.throws(() => openJournal(path), /INVALID_JOURNAL.*version 99/);
  assert.throws(() => openJournal(join(folder, 'nowhere')), /INVALID_JOURNAL.*ENOENT/);
  assert.throws(() => createJournal({ path: join(folder, 'no', 'such'), header }), /JOURNAL_FAILED.*ENOENT/);
});

test('a new journal keeps the former one, also behind a symbolic link', () => {
  const path = write([['crash']]);
  write([['restart']], { path });
  assert.deepEqual([read(`${path}.1`).events, read(path).events], [['crash'], ['restart']]);

  symlinkSync(path, `${path}-link`);
  write([['linked']], { path: `${path}-link` });
  assert.deepEqual([read(`${path}.1`).events, read(path).events], [['restart'], ['linked']]);
});

test('the checksum is CRC-32', () => {
  assert.equal(crc32(new TextEncoder().encode('123456789')), 0xcbf43926);
});

test('sync policies: every turn, by interval, or only at the end', () => {
  const syncs = (sync: 'turn' | 'interval' | 'never'): number => {
    let ms = 0;
    const journal = createJournal<unknown>({ path: join(folder, 'sync'), header, sync, syncMs: 10, nowMs: () => ms });
    for (let turn = 0; turn < 20; turn++) {
      ms += 3;
      journal.append({ type: 'A', at: ms });
      journal.commit(false);
    }
    journal.close();
    return journal.counters.syncs;
  };
  assert.deepEqual([syncs('turn'), syncs('interval'), syncs('never')], [20, 5, 1]);
});

test('events of a long turn are written before its end', () => {
  const path = join(folder, 'long');
  const journal = createJournal<unknown>({ path, header, bufferLimit: 10 });
  for (let i = 0; i < 25; i++) journal.append({ type: 'A', at: i });
  assert.equal(read(path).events.length, 20);
  journal.close();
  assert.equal(read(path).events.length, 25);
});

test('a replay has the digests of the run, and other events have others', () => {
  const path = join(folder, 'replay');
  const clock = createHandClock();
  const state: ToyState = { seen: [] };
  const effects: ToyEffect[] = [];
  const journal = createJournal<ToyEvent>({ path, header });
  const runner = createRunner<ToyState, ToyEvent, ToyEffect, Toy>({
    core: toyCore,
    state,
    clock,
    journal,
    perform: () => undefined,
    observe: (_, all, from) => effects.push(...all.slice(from)),
  });
  for (let i = 0; i < 10; i++) {
    runner.push(received(runner.now(), [{ type: 'SetTimer', timer: `t${i}`, atMs: runner.now() + i * 10 }]));
    clock.advance(15);
  }
  clock.advance(1000);
  runner.stop();
  journal.close();
  const target = () => ({ core: toyCore, state: { seen: [] as string[] }, snapshot: (toy: ToyState) => toy.seen });
  const reader = openJournal<ToyEvent>(path);
  const first = replay(reader, target);
  assert.equal(first.events, 20);
  assert.equal(first.effects, effects.length);
  assert.equal(first.stateDigest, digestOf(state.seen));
  assert.equal(replay(reader, target).digest, first.digest);
  reader.close();
  const other = openJournal<ToyEvent>(write([[received(1, [])]]));
  assert.notEqual(replay(other, target).digest, first.digest);
});

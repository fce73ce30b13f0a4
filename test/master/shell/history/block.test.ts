/** The format of blocks: any record is read as it was written, and damage costs only its own block. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CommandExit } from '../../../../src/protocol/messages/command-exit.js';
import fc from '../../../property.js';
import { Block, blocksIn, BlockWriter } from '../../../../src/master/shell/history/block.js';
import { copyOf, type HistoryRecord } from '../../../../src/master/shell/history/record.js';
import { owner, record } from './fixtures.js';

const writer = new BlockWriter(2 ** 20);

function bytesOf(records: readonly HistoryRecord[]): Buffer {
  for (const one of records) writer.add(one);
  return writer.seal().bytes;
}

function read(bytes: Buffer): HistoryRecord[] {
  const records: HistoryRecord[] = [];
  for (const block of blocksIn(bytes)) block?.forEach((one) => records.push(copyOf(one)));
  return records;
}

test('reads records as they were written, with any texts', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'a"\\\n\0\xffä語😀\ufeff'), maxLength: 20 });
  const any = fc.record({ id: text, name: text, message: text, job: text, isLost: fc.boolean(), tasks: fc.nat() });
  await fc.assert(
    fc.property(fc.array(any, { maxLength: 5 }), (all) => {
      const records = all.map(({ id, job, ...more }) => record(id, { ...more, owner: owner(job) }));
      assert.deepEqual(read(bytesOf(records)), records);
    }),
    { seed: 1, numRuns: 50 },
  );
});

test('half a surrogate pair does not shift the texts of other records', () => {
  const records = [record('a\ud83d', { name: '\ude00b' }), record('\ud83d'), record('last')];
  assert.equal(read(bytesOf(records)).at(-1)!.name, 'last');
});

test('a block is full before its indices overflow', () => {
  const large = new BlockWriter(Infinity);
  let count = 0;
  for (; !large.isFull; count++) large.add(record('t', { message: `m${count}`, reason: `r${count}` }));
  assert.equal(read(large.seal().bytes).at(-1)!.message, `m${count - 1}`);
});

test('a file that is cut or changed at any byte loses only that block', () => {
  const [a, b, c] = ['a', 'b', 'c'].map((id) => bytesOf([record(id)])) as [Buffer, Buffer, Buffer];
  const ids = (...pieces: Buffer[]): string =>
    read(Buffer.concat(pieces))
      .map(({ id }) => id)
      .join('');
  for (let at = 0; at < b.length; at++) {
    assert.equal(ids(a, b.subarray(0, at)), 'a');
    assert.equal(ids(a, b.subarray(0, at), Buffer.alloc(4096)), 'a');
    assert.equal(ids(a, Buffer.from(b).fill(b[at]! ^ 0x41, at, at + 1), c), 'ac');
  }
});

test('keeps exits, whatever the messages say', () => {
  const failed = { state: 'TASK_FAILED', message: 'Command exited with status 9' } as const;
  const records = [
    record('a', { ...failed, exit: { exitCode: 255 } }),
    record('b', { ...failed, exit: { signal: 15 }, isLost: true }),
    record('c', { ...failed, exit: {} }),
    record('web.1.zzz', { owner: owner('web', { runsJobs: true }) }),
  ];
  assert.deepEqual(read(bytesOf(records)), records);
});

test('reads the exit in a row of a release from its message', () => {
  const bytes = bytesOf([record('a', { state: 'TASK_FAILED', message: 'Command exited with status 9' })]);
  // A release sets no flags in the first row.
  bytes.writeUInt16LE(0, 48 + 36);
  const exits: CommandExit[] = [];
  new Block(bytes).forEach(({ exit }) => exits.push(exit));
  assert.deepEqual(exits, [{ exitCode: 9 }]);
});

test('owners run jobs by their field, and in blocks of the releases by their name', () => {
  const owners = [owner('reworded', { runsJobs: true }), owner('mete jobs'), owner('mete jobs (external)')];
  const records = read(bytesOf(owners.map((one) => record('t', { owner: one }))));
  assert.deepEqual(
    records.map((one) => one.owner.runsJobs),
    [true, true, undefined],
  );
});

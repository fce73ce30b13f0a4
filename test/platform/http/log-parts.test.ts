/** Logs that are read by position while they are rotated. */
import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import fc from '../../property.js';
import { rotateLogs } from '../../../src/agent/shell/log-rotation.js';
import { readLogPart } from '../../../src/platform/http/log-parts.js';
import { LogReader, type LogSource } from '../../../src/platform/http/log-reader.js';
import { createFiles, fixedRoots } from '../../../src/platform/http/virtual-files.js';
import { seedCount } from '../../seeds.js';

const FILES = 3;

/** The logs share their roots, because each set of roots starts a thread. */
const roots = new Map<string, string>();
const files = createFiles(fixedRoots(roots));

/** The latest log is in /sandbox. */
class Log {
  readonly directory = mkdtempSync(join(tmpdir(), 'mete-log-'));
  readonly file = join(this.directory, 'stdout');
  readonly source: LogSource = {
    readLog: async (path, { position, length }, onData) => {
      const part = await readLogPart(files, path, position, length);
      const end = part.position + part.data.length;
      if (part.data.length > 0) await onData(part.data, end);
      return end;
    },
  };

  constructor() {
    writeFileSync(this.file, '');
    roots.set('/sandbox', this.directory);
  }

  rotate(): Promise<void> {
    return rotateLogs(this.directory, { maxBytes: 0, files: FILES });
  }

  close(): void {
    rmSync(this.directory, { recursive: true });
  }
}

test('a reader gets each byte once, however often the log is rotated between its reads', async () => {
  const step = fc.oneof(fc.constantFrom('read', 'rotate'), fc.integer({ min: 1, max: 30 }));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), async (steps) => {
      const log = new Log();
      const reader = new LogReader(log.source, '/sandbox/stdout');
      let [written, seen, rotations] = ['', '', 0];
      const read = (): Promise<void> => reader.read((bytes) => void (seen += Buffer.from(bytes).toString()));
      for (const [i, what] of steps.entries()) {
        if (typeof what === 'number') {
          const text = String(i).repeat(what);
          appendFileSync(log.file, text);
          written += text;
        } else if (what === 'read' || rotations === FILES) {
          await read();
          assert.equal(seen, written);
          rotations = 0;
        } else {
          await log.rotate();
          rotations++;
        }
      }
      await read();
      assert.equal(seen, written);
      log.close();
    }),
    { numRuns: seedCount(60) },
  );
});

test('a reader continues after a part that was removed, and after a truncation by the task', async (t) => {
  const log = new Log();
  t.after(() => log.close());
  const reader = new LogReader(log.source, '/sandbox/stdout');
  let seen = '';
  const read = (): Promise<void> => reader.read((bytes) => void (seen += Buffer.from(bytes).toString()));
  for (const text of ['one ', 'two ', 'three ', 'four ', 'five ']) {
    appendFileSync(log.file, text);
    await log.rotate();
  }
  await read();
  assert.equal(seen, 'three four five ');
  appendFileSync(log.file, 'six ');
  await read();
  truncateSync(log.file);
  appendFileSync(log.file, '7 ');
  await read();
  assert.equal(seen, 'three four five six 7 ');
});

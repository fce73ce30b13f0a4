/** The files of the checkpoint on a disk that is full at random times. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdtempSync, rmdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openCheckpointFiles } from '../../../src/agent/shell/checkpoint-files.js';
import { isDiskFull } from '../../../src/platform/system/disk-space.js';
import { cannotMount } from '../../containers/images/fixtures.js';
import fc from '../../property.js';

const DISK_BYTES = 2 << 20;

const write = fc.record({ folder: fc.constantFrom('runs', 'operations'), bytes: fc.integer({ min: 1, max: 20_000 }) });
const steps = fc.array(fc.oneof(write, fc.constantFrom('fill', 'fill', 'free', 'restart')), {
  minLength: 15,
  maxLength: 30,
});

test(
  'a full disk loses no confirmed record, and the others follow when there is space',
  { skip: cannotMount() },
  async (t) => {
    const disk = mkdtempSync(join(tmpdir(), 'mete-disk-'));
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${DISK_BYTES}`, 'tmpfs', disk]);
    t.after(() => {
      execFileSync('umount', ['-l', disk]);
      rmdirSync(disk);
    });

    const filler = join(disk, 'filler');
    let failures = 0;
    const property = fc.property(steps, async (play) => {
      const directory = mkdtempSync(join(disk, 'meta-'));
      const open = () =>
        openCheckpointFiles({
          directory,
          runtimeDir: join(directory, 'run'),
          bootId: '',
          onRecordFailure: assert.ifError,
        });
      const confirmed: string[] = [];
      const waiting: string[] = [];
      let files = await open();

      for (const [n, step] of [...play, 'free', { folder: 'runs', bytes: 1 }, 'restart'].entries()) {
        if (step === 'fill') assert.throws(() => appendFileSync(filler, Buffer.alloc(DISK_BYTES)), isDiskFull);
        else if (step === 'free') rmSync(filler, { force: true });
        else if (typeof step === 'string') {
          await files.close();
          files = await open();
          waiting.length = 0;

          const stored = new Map(files.entries);
          assert.deepEqual([files.unreadable, confirmed.filter((key) => !stored.has(key))], [[], []]);
        } else {
          const key = `${step.folder}/${n}/info`;
          waiting.push(key);
          try {
            await files.commit([{ key, record: { type: 'BOOT', bootId: 'x'.repeat(step.bytes) } }]);
            confirmed.push(...waiting.splice(0));
          } catch (error) {
            assert.ok(isDiskFull(error) && existsSync(filler), error as Error);
            failures++;
          }
        }
      }

      await files.close();
      rmSync(directory, { recursive: true });
    });

    await fc.assert(property, { numRuns: 15, endOnFailure: true });
    assert.ok(failures > 0);
  },
);

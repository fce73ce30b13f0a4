/** Early removal of sandboxes, on a real disk of 20 MB and 1,000 inodes. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmdirSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { chooseForRelief } from '../../../src/agent/shell/disk-relief.js';
import { createSandboxGc } from '../../../src/agent/shell/sandbox-gc.js';
import { createFiles } from '../../../src/platform/http/virtual-files.js';
import { cannotMount } from '../../containers/images/fixtures.js';
import fc from '../../property.js';

const options = { skip: cannotMount() };
const megabytes = (count: number, file = 'out'): string => `head -c ${count}M /dev/zero > ${file}`;

/** `commands` fill the sandboxes, which end a minute after each other, the last one now. */
function underPressure(t, commands: Record<string, string>, minFreeMb?: number) {
  const workDir = mkdtempSync(join(tmpdir(), 'mete-disk-'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=20m,nr_inodes=1000', 'tmpfs', workDir]);
  t.after(() => {
    execFileSync('umount', ['-l', workDir]);
    rmdirSync(workDir);
  });

  let atMs = Date.now();
  const pathOf = (name: string): string => join(workDir, 'slaves/S/frameworks/F/executors/E/runs', name);
  for (const [name, command] of Object.entries(commands)) {
    atMs += 60_000;
    mkdirSync(pathOf(name), { recursive: true });
    execFileSync('sh', ['-c', command], { cwd: pathOf(name) });
    utimesSync(pathOf(name), new Date(atMs), new Date(atMs));
  }

  const isInUse = (directory: string): boolean => directory === pathOf('running');
  const minFreeDiskBytes = minFreeMb && minFreeMb * 2 ** 20;
  const gc = createSandboxGc({ workDir, minFreeDiskBytes, isInUse, log: () => undefined, nowMs: () => atMs });
  gc.setPressure(true);

  const leftAfter = async (seconds: number): Promise<string> => {
    atMs += seconds * 1000;
    await gc.sweep();
    return Object.keys(commands)
      .filter((name) => existsSync(pathOf(name)))
      .join(' ');
  };
  return { gc, pathOf, leftAfter };
}

test('the sandbox that has taken the inodes goes, but not just after its end', options, async (t) => {
  const { leftAfter } = underPressure(t, { small: 'touch out', many: 'seq 970 | xargs touch' });

  assert.equal(await leftAfter(5), 'small many');
  assert.equal(await leftAfter(15), 'small');
});

test('the oldest sandboxes go until --min-free-disk is met', options, async (t) => {
  const { leftAfter } = underPressure(t, { d: megabytes(4), a: megabytes(4), c: megabytes(4), b: megabytes(4) }, 8);

  assert.equal(await leftAfter(60), 'c b');
});

test('nothing goes if that cannot end the pressure', options, async (t) => {
  const links = 'ln ../running/out hard && ln -s ../running soft';
  const { leftAfter } = underPressure(t, { running: megabytes(12), ended: megabytes(1), links }, 8);

  assert.equal(await leftAfter(60), 'running ended links');
});

test('a sandbox stays during a download and shortly after, even on a full disk', options, async (t) => {
  const { gc, pathOf, leftAfter } = underPressure(t, { large: megabytes(20) });
  const files = createFiles({ find: () => ['/s', pathOf('large')], noteRead: (...read) => gc.reads.note(...read) });

  const file = await files.open('/s/out');
  assert.equal(await leftAfter(600), 'large');
  await file.close();
  assert.equal(await leftAfter(60), 'large');
  assert.equal(await leftAfter(15), '');
});

test('a choice covers the shortage if any can, and needs each of its sandboxes', async () => {
  const amount = (max: number) => fc.record({ bytes: fc.nat(max), inodes: fc.nat(max) });

  await fc.assert(
    fc.property(fc.array(amount(20)), amount(50), async (sizes, shortage) => {
      const covers = (names) =>
        ['bytes', 'inodes'].every((unit) => names.reduce((sum, name) => sum + sizes[name][unit], 0) >= shortage[unit]);
      const all = Object.keys(sizes);
      const chosen = await chooseForRelief(all, shortage, (name) => Promise.resolve(sizes[name]));

      assert.ok(covers(all) ? covers(chosen) : chosen.length === 0);
      for (const name of chosen) assert.ok(!covers(chosen.filter((other) => other !== name)));
    }),
  );
});

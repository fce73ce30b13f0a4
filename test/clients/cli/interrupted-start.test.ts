/** Ctrl-C while a command starts the processes of a cluster. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../e2e/ground.js';
import { meteIn } from './run-mete.js';

test('Ctrl-C during the start of a cluster leaves no temporary directory', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-test-'));
  const before = process.env['TMPDIR'];
  t.after(() => {
    if (before === undefined) delete process.env['TMPDIR'];
    else process.env['TMPDIR'] = before;
    rmSync(directory, { recursive: true, force: true });
  });
  // A master that never gets ready.
  const program = join(directory, 'master.mjs');
  writeFileSync(program, "process.on('disconnect', () => process.exit()); setInterval(() => {}, 1000);");
  const temporary = join(directory, 'tmp');
  mkdirSync(temporary);
  process.env['TMPDIR'] = temporary;
  const commands = [['up'], ['start'], ['run', '--local', 'pi'], ['load']];
  const ended = Promise.all(commands.map((args) => meteIn({ program }, ...args)));
  const found = (): string[] => readdirSync(temporary);
  await waitFor('the temporary directories', () => found().length === commands.length, found);
  process.emit('SIGINT');
  for (const { code, out, err } of await ended) assert.deepEqual([code, out, err], [130, '', 'mete: cancelled']);
  assert.deepEqual(found(), []);
});

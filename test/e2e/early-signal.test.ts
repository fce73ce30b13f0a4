/** A parent process may send SIGTERM as soon as a server has printed its address. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { openGround } from './ground.js';

const JOURNAL = fileURLToPath(new URL('../journals/two-jobs.journal', import.meta.url));

/** The server signals itself while it prints its address, which is sooner than any parent could. */
const SIGNAL_AT_ADDRESS = `
delete process.env.NODE_OPTIONS;
const { write } = process.stdout;
process.stdout.write = function (text, ...rest) {
  if (String(text).includes('http://')) process.kill(process.pid, 'SIGTERM');
  return write.call(this, text, ...rest);
};
`;

const SERVERS = [
  ['master', '--work-dir', 'master'],
  ['up', '--agents', '1', '--work-dir', 'cluster'],
  ['replay', JOURNAL, '--serve'],
];

for (const args of SERVERS) {
  test(`mete ${args[0]} stops cleanly if SIGTERM arrives while it prints its address`, async (t) => {
    const ground = await openGround();
    t.after(() => ground.close());
    const preload = join(ground.directory, 'signal.cjs');
    writeFileSync(preload, SIGNAL_AT_ADDRESS);

    const env = { NODE_OPTIONS: `--require ${JSON.stringify(preload)}` };
    const { code, signal, stdout, stderr } = await ground.run([...args, '--port', '0'], { env });

    assert.deepEqual([code, signal], [0, null], stderr);
    assert.match(stdout + stderr, /stopping: SIGTERM/);
  });
}

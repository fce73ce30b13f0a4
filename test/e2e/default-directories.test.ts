/** Masters and agents without `--work-dir` keep their data in a lasting directory. */
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePorts } from '../platform/ha/server-process.js';
import { endOf, openGround, waitFor } from './ground.js';
import { addressOf } from './masters.js';

test('a master without a work directory keeps its jobs, and names them if it starts on another port', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  const port = String((await freePorts(1))[0]);
  const env = { XDG_STATE_HOME: ground.directory, METE_MASTER: `127.0.0.1:${port}` };
  const start = (at: string) => ground.start(['master', '--ip', '127.0.0.1', '--port', at], { env });

  const first = start(port);
  await addressOf(first);
  await ground.succeed(['run', '-d', '--name', 'kept', '--', 'true'], { env });
  first.child.kill('SIGKILL');
  await endOf(first, 'the master');
  assert.doesNotMatch(first.output.stderr, /starts empty/);

  await addressOf(start(port));
  assert.match(await ground.succeed(['jobs'], { env }), /\bkept\b/);
  const directory = join(ground.directory, 'mete', `master-${hostname()}-${port}`);
  assert.equal(statSync(directory).mode & 0o777, 0o700);

  const other = start('0');
  await waitFor('a warning', () => other.output.stderr.includes(`to continue with the data in ${directory},`));
});

test('other accounts can read nothing that a master stores in a given directory, or in a backup', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  const at = (name: string): string => join(ground.directory, name);
  mkdirSync(at('work'), { mode: 0o755 });
  writeFileSync(at('work/journal'), '', { mode: 0o644 });
  writeFileSync(at('data'), randomBytes(500_000));

  const where = ['--work-dir', 'work'];
  const master = ground.start(['master', '--ip', '127.0.0.1', '--port', '0', ...where, '--journal', 'work/journal']);
  await ground.succeed(['run', '--master', await addressOf(master), '-d', '--file', 'data', '--', 'true']);
  await ground.succeed(['registry', 'backup', 'work/backup', ...where]);

  const names = ['backup', 'backup.store', 'history', 'journal', 'registry', 'store'];
  await waitFor('the history', () => readdirSync(at('work')).includes('history'));
  assert.deepEqual(
    names.filter((name) => (statSync(at(`work/${name}`)).mode & 0o077) !== 0),
    [],
  );
});

test('an agent without a work directory does not abandon the volumes of its former default', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  const env = { XDG_STATE_HOME: ground.directory };
  const args = ['agent', '--ip', '127.0.0.1', '--port', '0', '--master', '127.0.0.1:1'];
  const former = join(ground.directory, `mete-agent-${process.getuid?.()}`);
  mkdirSync(join(former, 'volumes/roles/db/data'), { recursive: true });

  const { code, stderr } = await ground.run(args, { env });
  assert.equal(code, 64);
  const [move] = /mv \S+ \S+/.exec(stderr)!;
  execSync(move);

  await addressOf(ground.start(args, { env }));
  assert.deepEqual(readdirSync(join(ground.directory, 'mete', `agent-${hostname()}-0`, 'volumes/roles')), ['db']);
});

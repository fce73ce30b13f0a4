/** Without nss-systemd, the name of a task user must not cost its tasks their view of the machine's mounts. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { specifierOf, textArguments } from '../../base/child-program.js';

const skip = spawnSync('unshare', ['--mount', 'true']).status !== 0 && 'it needs root, to make namespaces';

const MACHINE = `mount -t tmpfs none /run && mkdir -m 755 /run/disk && echo 'passwd: files' > /run/nss && chmod 644 /run/nss &&
  mount --bind /run/nss /etc/nsswitch.conf && mount --make-r$0 / && eval "$PREPARE" && exec "$@"`;

/** Mounts a disk while a task runs. Prints warnings, and the name and the files that the task sees. */
const AGENT = `import { execSync, spawn } from 'node:child_process';
  import { TaskAccounts } from ${specifierOf('agent/shell/task-accounts.ts')};
  import { switchUserCommand } from ${specifierOf('containers/launch/child.ts')};

  const accounts = new TaskAccounts('/run', (_level, _text, { hint }) => console.log(hint));
  const user = accounts.publish({ name: 'team', login: 'mete-task-60575', uid: 60575, gid: 60575, groups: [], home: '/' });
  const [program, ...args] = switchUserCommand(user);
  const task = spawn(program, [...args, 'sh', '-c', 'whoami || echo nameless; read line; ls /run/disk']);

  task.stdout.pipe(process.stdout);
  task.stdout.once('data', () => {
    execSync('mount -t tmpfs none /run/disk && touch /run/disk/late');
    task.stdin.end();
  });`;

function outputWith(propagation: 'shared' | 'private', prepare = ''): string {
  const args = ['--mount', 'sh', '-c', MACHINE, propagation, process.execPath, ...textArguments(AGENT)];
  return execFileSync('unshare', args, { encoding: 'utf8', env: { ...process.env, PREPARE: prepare } });
}

test('with a shared root, a task has a name and sees later mounts', { skip }, () => {
  assert.equal(outputWith('shared'), 'mete-task-60575\nlate\n');
});

test('with a private root, a task sees later mounts, and a warning says how to give it a name', { skip }, () => {
  assert.match(outputWith('private'), /libnss-systemd.*--make-rshared.*\nnameless\nlate\n$/);
});

test('a task has a name if its account cannot be written to /run', { skip }, () => {
  const readOnly = 'mkdir /run/userdb && mount -t tmpfs -o ro none /run/userdb';

  assert.equal(outputWith('shared', readOnly), 'mete-task-60575\nlate\n');
});

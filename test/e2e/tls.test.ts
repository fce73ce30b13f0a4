/** The walk-through of docs/operate/tls.md, as it is written: its machines are addresses of this one. */
import assert from 'node:assert/strict';
import { chmodSync, copyFileSync, cpSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { NOVEL, openGround, waitFor } from './ground.js';
import { blocksOf } from './page.js';

/** The commands of the walk-through, with continued lines joined. */
function documentedCommands(): string[] {
  const [session = '', setUp = ''] = blocksOf('operate/tls.md', 'Certificates of your own');
  const text = [...session.match(/(?<=^\$ ).*/gm)!, setUp].join('\n');
  return text
    .replaceAll('\\\n', ' ')
    .split('\n')
    .filter((line) => line !== '');
}

test('[B95] a cluster with certificates of its own, as in the documentation', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  // Tasks run as nobody, who must be able to enter the work directories.
  chmodSync(ground.directory, 0o755);
  copyFileSync(NOVEL, join(ground.directory, 'book.txt'));
  const outputs: string[] = [];
  let port = '5050';
  for (const line of [...documentedCommands(), 'mete agents', 'mete run pi', 'mete run wordcount --input book.txt']) {
    const copied = /^scp -r (\S+) root@10\.77\.0\.(\d):\/etc\/mete$/.exec(line);
    if (copied !== null) {
      cpSync(join(ground.directory, copied[1]!), join(ground.directory, `etc-${copied[2]}`), { recursive: true });
      continue;
    }
    const machine = /--ip 10\.77\.0\.(\d)/.exec(line)?.[1] ?? '0';
    const here = line
      .replaceAll('/etc/mete', join(ground.directory, `etc-${machine}`))

      .replaceAll('10.77.0.', '127.0.0.')
      .replaceAll(':5050', `:${port}`);
    const [program, ...args] = here.split(/\s+/);
    assert.equal(program, 'mete', line);
    if (args.at(-1) !== '&') {
      outputs.push(await ground.succeed(args));
      continue;
    }
    const { output } = ground.start([
      ...args.slice(0, -1),
      '--port',
      '0',
      '--work-dir',
      join(ground.directory, `var-${machine}`),
    ]);
    const serving = /mete \w+ on https:\/\/127\.0\.0\.\d:(\d+)/;
    const [, found] = await waitFor(
      line,
      () => serving.exec(output.stdout),
      () => output,
    );
    if (args[0] === 'master') port = found!;
    else
      await waitFor(
        'registration',
        () => /"registered"/.test(output.stderr),
        () => output,
      );
  }
  const [agents = '', pi = '', words = ''] = outputs.slice(-3);
  assert.match(agents, /127\.0\.0\.2.*active/);
  assert.match(pi, /π ≈ 3\.14/);
  assert.match(words, /^the\t16341$/m);
});

test('[B95] mete start runs its jobs on a cluster with TLS', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  await ground.succeed(['certs', 'init']);
  await ground.succeed(['certs', 'issue', 'm1=127.0.0.1']);
  const files = { cert: 'tls.crt', key: 'tls.key', ca: 'ca.crt' };
  const flags = Object.entries(files).map(([name, file]) => `--tls-${name}=mete-certs/m1/${file}`);
  const output = await ground.succeed(['start', '--once', '--port', '0', ...flags]);
  assert.match(output, /^Started a master at https:\/\/127\.0\.0\.1:\d+ /);
  assert.match(output, /π ≈ 3\.14/);
});

test('[B95] a load test encrypts the connections of all agents and frameworks', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  for (const api of ['native', 'protobuf']) {
    const size = ['--agents', '5', '--tasks', '40', '--rate', '40', '--warm-up', '0s', '--task-length', '100ms'];
    const output = await ground.succeed(['load', 'steady', '--tls', '--api', api, ...size]);
    assert.match(output, /no tasks lost: 40 tasks completed exactly once/);
  }
});

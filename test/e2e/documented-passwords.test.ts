/** The example "passwords without TLS" of docs/operate/authentication.md, as it is written, on other ports. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../../scripts/lib/process.mjs';
import { openGround, waitFor } from './ground.js';

test('[B88] a cluster with passwords, as in the documentation, rejects clients without one', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  const page = readFileSync(join(ROOT, 'docs/operate/authentication.md'), 'utf8');
  const [, example = ''] = /## Example: passwords without TLS\n\n```sh\n(.*?)^```/ms.exec(page)!;
  const begin = example.indexOf('mete master');
  const shell = (text: string): string => execFileSync('sh', ['-c', text], { cwd: ground.directory, encoding: 'utf8' });
  shell(example.slice(0, begin));
  const addresses = new Map<string, string>();
  const outputs: string[] = [];
  for (const line of example.slice(begin).replaceAll('\\\n', ' ').trim().split('\n')) {
    const master = addresses.get('master') ?? '127.0.0.1:5050';
    const here = line.replaceAll('127.0.0.1:5050', master);
    if (!here.startsWith('mete ')) {
      outputs.push(shell(here.replace('curl', 'curl -s')));
      continue;
    }
    const [, command = '', ...args] = here.split(/\s+/);
    if (args.at(-1) !== '&') {
      outputs.push(await ground.succeed([command, ...args, '--master', master]));
      continue;
    }
    const { output } = ground.start([command, ...args.slice(0, -1), '--port', '0', '--work-dir', command]);
    const serving = /mete \w+ on (?:http:\/\/)?([\d.]+:\d+)/;
    const [, found = ''] = await waitFor(
      line,
      () => serving.exec(output.stdout),
      () => output,
    );
    addresses.set(command, found);
    if (command === 'agent')
      await waitFor(
        line,
        () => /"registered"/.test(output.stderr),
        () => output,
      );
  }
  const [pi = '', agents = '', state = ''] = outputs.filter((text) => text !== '');
  assert.match(pi, /π ≈ 3\.14/);
  assert.match(agents, /active/);
  assert.match(state, /"activated_slaves":1/);
  for (const address of addresses.values()) {
    const call = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"type":"GET_STATE"}' };
    assert.equal((await fetch(`http://${address}/api/v1`, call)).status, 401);
    assert.equal((await fetch(`http://${address}/state`)).status, 401);
  }
});

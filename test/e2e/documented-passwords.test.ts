/** A cluster with passwords and without TLS, with the files and flags of docs/operate/authentication.md. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { openGround, waitFor } from './ground.js';

const COMMANDS = String.raw`umask 077
echo '{"credentials": [{"principal": "agent", "secret": "s1"}, {"principal": "jobs", "secret": "s2"},
                       {"principal": "ops", "secret": "s3"}]}' > credentials.json
echo '{"principal": "agent", "secret": "s1"}' > agent.json
echo s2 > jobs.secret
echo '{"principal": "ops", "secret": "s3"}' > ops.json
head -c 32 /dev/urandom | base64 > key

mete master --ip 127.0.0.1 --credentials credentials.json --operators ops,agent,jobs \
  --authenticate-frameworks --authenticate-agents --authenticate-http-frameworks \
  --authenticate-http-readonly --authenticate-http-readwrite &
mete agent --ip 127.0.0.1 --master 127.0.0.1:5050 --credential agent.json \
  --http-credentials credentials.json --authenticate-http-readonly --authenticate-http-readwrite \
  --authenticate-http-executors --jwt-secret-key key &

mete run pi --principal jobs --secret-file jobs.secret
mete agents --credential ops.json
curl -u ops:s3 http://127.0.0.1:5050/state
`;

test('[B88] a cluster with passwords rejects clients without one', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  const begin = COMMANDS.indexOf('mete master');
  const shell = (text: string): string => execFileSync('sh', ['-c', text], { cwd: ground.directory, encoding: 'utf8' });
  shell(COMMANDS.slice(0, begin));
  const addresses = new Map<string, string>();
  const outputs: string[] = [];
  for (const line of COMMANDS.slice(begin).replaceAll('\\\n', ' ').trim().split('\n')) {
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

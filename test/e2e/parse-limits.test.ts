/** Every route, and each kind of file, gets input that would need many times the heap of its process. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { CHANGES } from '../../src/jobs/shell/read-request.js';
import { openGround, waitFor } from './ground.js';

const MIB = 2 ** 20;
const SMALL_HEAP = { env: { NODE_OPTIONS: '--max-old-space-size=128' } };

const deep = (bytes: number): string => '['.repeat(bytes / 2) + ']'.repeat(bytes / 2);
const flat = (bytes: number): string => `[${'{},'.repeat(bytes / 3)}{}]`;

/** Just below each limit of bytes, as JSON and as a form. */
const BODIES = [
  ...[MIB, 4 * MIB].flatMap((bytes) => [deep, flat].map((textOf) => `{"priority":${textOf(bytes - 100)}}`)),
  `slaveId=a&resources=${deep(3 * MIB)}&volumes=${deep(MIB / 2)}`,
  'a&'.repeat(2 * MIB),
  deep(16 * MIB),
  flat(15 * MIB),
].map((text) => gzipSync(text));

async function routesOf(url: string, id: string): Promise<string[]> {
  const help = await (await fetch(`${url}/help/${id}`)).text();
  return [...help.matchAll(/^> \[\/[^/]+(.*?)\]/gm)].map(([, path]) => path);
}

test('no route of a master or an agent builds a deep or crowded body', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  const serve = (name: string, ...flags: string[]): Promise<string> => {
    const { output } = ground.start(
      [name, '--ip', '127.0.0.1', '--port', '0', '--work-dir', name, ...flags],
      SMALL_HEAP,
    );
    return waitFor(
      name,
      () => / on (http:\S+)/.exec(output.stdout)?.[1],
      () => output,
    );
  };
  const master = await serve('master');
  const agent = await serve('agent', '--master', new URL(master).host, '--runtime-dir', join(ground.directory, 'run'));
  await ground.succeed(['run', '--master', new URL(master).host, '-d', '--name', 'a', '--cpus', '999', '--', 'true']);

  const ofMaster = await routesOf(master, 'master');
  const ofAgent = await routesOf(agent, 'slave(1)');
  for (const path of [...Object.keys(CHANGES), '/api/v1/scheduler', '/weights'])
    assert.ok(ofMaster.includes(path), path);
  assert.ok(ofAgent.includes('/files/outputs'));

  const headers = { 'content-type': 'application/json', 'content-encoding': 'gzip' };
  let readers = 0;
  for (const route of [...ofMaster.map((path) => master + path), ...ofAgent.map((path) => agent + path)]) {
    for (const method of ['POST', 'PUT']) {
      const send = async (body: Buffer): Promise<string> => {
        const response = await fetch(route.replaceAll(/\/(:\w+|\*)/g, '/a'), {
          method,
          headers,
          body,
          redirect: 'manual',
        });
        const text = await response.text();
        assert.ok(response.ok || text.length < 10_000, `${method} ${route} repeats the body`);
        assert.ok(response.status < 500, `${method} ${route}: ${text}`);
        return text;
      };

      // Only a route that reads its body notices this.
      if (!(await send(Buffer.from('not gzip'))).includes('cannot be decompressed')) continue;
      readers++;
      for (const body of BODIES) if (/the limit is \d+ bytes/.test(await send(body))) break;
    }
  }
  assert.ok(readers >= 20, `${readers} routes read a body`);

  const apply = async (jobs: string): Promise<string> => {
    const response = await fetch(`${master}/apply`, { method: 'POST', headers, body: gzipSync(`{"jobs":${jobs}}`) });
    return `${response.status} ${await response.text()}`;
  };
  assert.match(await apply(deep(15 * MIB)), /^400 .*nested more than 200 levels/);
  assert.match(await apply(flat(15 * MIB)), /^413 .*more than 1000000 values/);
  const keys = Array.from({ length: 450_000 }, (_, at) => `"k${at}":0`);
  for (const between of [',', '},{'])
    assert.match(await apply(`[{${keys.join(between)}}]`), /^413 .*200000 different keys/);
  assert.match(await apply(`[{"name":"b","command":"true","resources":"${flat(15 * MIB)}"}]`), /^400 /);
});

test('commands refuse deep and crowded files', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  const commands = [
    'apply --master 127.0.0.1:1 input.json',
    'apply --master 127.0.0.1:1 input.yaml',
    'master --ip 127.0.0.1 --port 0 --config input.json',
    'master --ip 127.0.0.1 --port 0 --credentials input.json --operators ops',
    'permissions alice --acls input.json',
    'registry restore input.json --work-dir master',
    'load compare input.json input.json',
  ];

  for (const textOf of [deep, flat]) {
    writeFileSync(join(ground.directory, 'input.json'), textOf(16 * MIB), { mode: 0o600 });
    writeFileSync(join(ground.directory, 'input.yaml'), textOf(3 * MIB));

    for (const command of commands) {
      const { code, stderr } = await ground.run(command.split(' '), SMALL_HEAP);
      assert.match(stderr, /input\.(json|yaml)": it (is nested|has) more than \d+/, `${command}: ${stderr}`);
      assert.equal(code, 64, command);
    }
  }
});

test('YAML with a fault in each entry is refused at the first one', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());

  for (const text of ['- "\\q"\n'.repeat(280_000), '- !odd a\n'.repeat(280_000), `- "${'\\q'.repeat(MIB)}"`]) {
    writeFileSync(join(ground.directory, 'input.yaml'), text);
    const { code, stderr } = await ground.run(['apply', '--master', '127.0.0.1:1', 'input.yaml'], SMALL_HEAP);
    assert.match(stderr, /input\.yaml:1:\d": it is not YAML/);
    assert.equal(code, 64);
  }
});

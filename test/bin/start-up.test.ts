/** What the built program loads at its start, in counts that do not depend on load. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { type Cluster, PORTABLE, startCluster } from '../e2e/cluster.js';
import { type Ground, openGround, waitFor } from '../e2e/ground.js';

/** Records Node's own modules that are loaded after it, and the files that are required. */
const RECORDER = `
const before = process.moduleLoadList.length;
process.on('exit', () => {
  const builtIn = process.moduleLoadList.slice(before).flatMap((name) => /^NativeModule (.*)/.exec(name)?.[1] ?? []);
  require('node:fs').writeFileSync(process.env.RECORD, JSON.stringify({ builtIn, files: Object.keys(require.cache) }));
});`;

let ground: Ground;
let cluster: Cluster;
before(async () => {
  ground = await openGround();
  cluster = await startCluster(ground, PORTABLE, { agents: 1 });
});
after(() => ground.close());

async function loadedBy(...args: string[]): Promise<{ builtIn: string[]; files: string[] }> {
  const [recorder, record] = [join(ground.directory, 'recorder.cjs'), join(ground.directory, 'record.json')];
  writeFileSync(recorder, RECORDER);
  const env = { NODE_OPTIONS: `--require ${recorder}`, RECORD: record, XDG_CACHE_HOME: ground.directory };
  await ground.succeed(args, { env: { ...env, METE_MASTER: cluster.master } });
  return JSON.parse(readFileSync(record, 'utf8')) as { builtIn: string[]; files: string[] };
}

/** `fetch`, the loader of ES modules, TLS and child processes. */
const SLOW = /undici|esm\/module_job|^tls$|^https$|^child_process$/;

for (const [args, unused, most] of [
  [['agents'], /^crypto$/, 55],
  [['run', '--', 'true'], /^$/, 80],
] as const) {
  test(`mete ${args.join(' ')} loads one bundle and few modules of Node, and caches its bytecode`, async (t) => {
    const { builtIn, files } = await loadedBy(...args);
    t.diagnostic(`${builtIn.length} modules`);
    assert.deepEqual(
      builtIn.filter((name) => SLOW.test(name) || unused.test(name)),
      [],
    );
    // Other versions of Node divide their modules differently.
    if (process.version.startsWith('v26.')) assert.ok(builtIn.length <= most, builtIn.join(' '));
    assert.deepEqual(
      files.map((path) => path.replace(/.*\//, '')).filter((name) => name !== 'package.json'),
      ['recorder.cjs', 'mete.js', 'start.cjs'],
    );
    const caches = join(ground.directory, 'mete');
    const [name = ''] = readdirSync(caches).filter((file) => file.startsWith(`${args[0]}-`));
    const first = statSync(join(caches, name)).ino;
    await loadedBy(...args);
    assert.equal(statSync(join(caches, name)).ino, first, 'V8 has accepted the cache');
  });
}

test('mete run loads a job also from cached bytecode, and a master caches its own', async () => {
  const caches = join(ground.directory, 'servers', 'mete');
  const env = { XDG_CACHE_HOME: dirname(caches) };
  const cacheOf = (command: string) => readdirSync(caches).find((file) => file.startsWith(`${command}-`));
  const runPi = async (): Promise<number> => {
    const args = ['run', '--master', cluster.master, 'pi', '--tasks', '1', '--points', '10000'];
    assert.match(await ground.succeed(args, { env }), /^π ≈ 3\./);
    return statSync(join(caches, cacheOf('run')!)).ino;
  };
  assert.equal(await runPi(), await runPi(), 'V8 has accepted the cache');

  const master = ground.start(['master', '--ip', '127.0.0.1', '--port', '0'], { env });
  await waitFor('the master to listen', () => master.output.stdout.includes('mete master on'));
  master.child.kill('SIGTERM');
  assert.equal((await master.ended).code, 0);
  assert.ok(cacheOf('master'));
});

test('a program that connects to a cluster loads neither master nor agent', async () => {
  const program = join(ground.directory, 'client.mjs');
  writeFileSync(
    program,
    `import { Session } from 'node:inspector';
    import { connect } from ${JSON.stringify(new URL('../../dist/src/index.js', import.meta.url))};

    const cluster = await connect(process.argv[2]);
    await cluster.close();

    const session = new Session();
    session.connect();
    session.on('Debugger.scriptParsed', ({ params }) => console.log(params.url));
    session.post('Debugger.enable');`,
  );

  const loaded = await ground.succeed([cluster.master], { program });
  assert.match(loaded, /calls\/open-cluster\.js/);
  assert.doesNotMatch(loaded, /daemon\/(master|agent)\.js/);
});

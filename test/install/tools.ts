/** Projects that call functions on a cluster with the tools and packages of real users. */
import assert from 'node:assert/strict';
import { type Project, tool } from './project.js';

const NODE = process.execPath;

const WORDS = `import { basename } from 'node:path';
import { memoize } from './memoize';
export function base(path: string): string { return basename(path); }
export const square = memoize((n: number) => n * n);
export function inline(cluster: any): Promise<string> {
  return cluster.run(async (path: string) => (path ? (await import('node:path')).extname(path) : ''), 'cat.jpg');
}`;
const MEMOIZE = `export function memoize(f: (key: number) => number): (key: number) => number {
  const known = new Map<number, number>();
  return (key) => known.get(key) ?? known.set(key, f(key)).get(key)!;
}`;
const CALLS = `import { connect } from 'mete';
import { base, inline, square } from './words';
async function calls(): Promise<string> {
  const cluster = await connect({ local: true });
  try {
    const bytes = await cluster.run((given) => given, new Map([[1, Buffer.from('hi')]]));
    return [await cluster.run(base, '/a/b'), await cluster.run(square, 7), await inline(cluster), bytes.get(1)].join();
  } finally {
    await cluster.close();
  }
}`;
const RESULT = 'b,49,.jpg,hi';
const TEST = `import { testCluster } from 'mete/testing';
test('calls', async () => expect(await calls()).toBe('${RESULT}'), 120_000);
test('fake timers', async () => {
  (typeof jest === 'undefined' ? vi : jest).useFakeTimers();
  const client = await (await testCluster()).connect();
  expect(await client.run(base, '/a/b')).toBe('b');
  await client.close();
}, 120_000);`;
const SOURCES = { 'words.ts': WORDS, 'memoize.ts': MEMOIZE };

/** Compiles to CommonJS for an old target, for which TypeScript adds its helpers. */
function compile(project: Project, name: string, text: string): void {
  project.write({ ...SOURCES, [name]: text });
  const options = ['--module', 'commonjs', '--target', 'es2015', '--esModuleInterop', '--noCheck', '--outDir', 'built'];
  project.run([NODE, tool('typescript@5.9.3', 'bin/tsc'), ...options, name]);
}

function vitest(project: Project, version: string): void {
  project.write({ ...SOURCES, 'calls.spec.ts': `${CALLS}\n${TEST}` });
  project.run([NODE, tool(`vitest@${version}`, 'vitest.mjs'), 'run', '--globals', 'calls.spec.ts']);
}

export const TOOL_CHECKS: Readonly<Record<string, (project: Project) => void>> = {
  'CommonJS output of TypeScript'(project) {
    compile(project, 'main.ts', `${CALLS}\ncalls().then(console.log);`);
    assert.equal(project.run([NODE, 'built/main.js']).stdout, `${RESULT}\n`);
  },
  'Jest with coverage'(project) {
    compile(project, 'covered.test.ts', `${CALLS}\n${TEST}`);
    const { stdout } = project.run([NODE, tool('jest@29.7.0', 'bin/jest.js'), '--coverage', 'built/covered.test.js']);
    assert.match(stdout, /words\.js/);
  },
  'Vitest 3': (project) => vitest(project, '3.2.4'),
  'Vitest 4': (project) => vitest(project, '4.0.8'),
  sharp(project) {
    project.run(['npm', 'install', '--ignore-scripts', 'sharp@0.34.4']);
    project.write({
      'thumbnail.mjs': `import sharp from 'sharp';
export const thumbnail = (photo) => sharp(photo).resize(8).png().toBuffer();`,
      'photos.mjs': `import { connect } from 'mete';
import { thumbnail } from './thumbnail.mjs';
const cluster = await connect({ local: true });
const small = await cluster.run(thumbnail, Buffer.from('<svg width="64" height="32"/>'));
const { width, height } = await cluster.run(async (photo) => (await import('sharp')).default(photo).metadata(), small);
console.log(width, height);
await cluster.close();`,
    });
    assert.equal(project.run([NODE, 'photos.mjs']).stdout, '8 4\n');
  },
};

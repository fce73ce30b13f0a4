/** The Java drivers of `java/`, and a framework of docs/examples that uses both of them. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ROOT } from '../../../scripts/lib/process.mjs';
import { type Cluster, startCluster } from '../../e2e/cluster.js';
import { type Client, KIND, lastLines, MissingTool, runTool, Unavailable } from './client.js';
import { makeSecure } from './secure.js';

/** What `npm run build:java` builds. */
export const DRIVERS = join(ROOT, 'java', 'target', 'mete-mesos.jar');

const POM = join(ROOT, 'java', 'pom.xml');
/** Other classes of Mesos. */
const OLDER = fileURLToPath(new URL('java/pom.xml', import.meta.url));

const EXAMPLE = join(ROOT, 'docs', 'examples', 'Squares.java');
const LIMIT_MS = 600_000;

async function maven(pom: string, args: readonly string[]): Promise<void> {
  const all = ['--batch-mode', '--quiet', '--file', pom, ...args];
  const { code, ...output } = await runTool('mvn', all, { limitMs: LIMIT_MS });
  if (code === 127) throw new MissingTool('there is no mvn; install maven');
  const text = lastLines(output);
  if (/Could not (?:transfer|resolve)/.test(text)) throw new Unavailable(`Maven Central: ${text}`);
  assert.equal(code, 0, text);
}

let building: Promise<void> | undefined;

/** Builds the drivers unless they are there. */
export async function buildDrivers(): Promise<void> {
  if (!existsSync(DRIVERS)) building ??= maven(POM, ['-DskipTests', 'package']);
  await building;
}

/** Only the interfaces and messages of Mesos. */
const PROVIDED = '-DincludeScope=provided';

/** Copies the dependencies of a project to a directory; returns their class path. */
export async function copyDependencies(pom: string, place: string, ...options: string[]): Promise<string> {
  await maven(pom, ['dependency:copy-dependencies', `-DoutputDirectory=${place}`, ...options]);
  return join(place, '*');
}

/** Compiles the example; returns the class path without Mesos' classes. */
async function compile(directory: string, mesos: string): Promise<string> {
  const classes = join(directory, 'classes');
  mkdirSync(classes);
  const classPath = [classes, DRIVERS, mesos].join(':');
  const compiled = await runTool('javac', ['-cp', classPath, '-d', classes, EXAMPLE], { limitMs: LIMIT_MS });
  assert.equal(compiled.code, 0, lastLines(compiled));
  return `${classes}:${DRIVERS}`;
}

type Environment = Readonly<Record<string, string>>;

async function squares(cluster: Cluster, classPath: string, env: Environment = {}): Promise<void> {
  const ended = await runTool('java', ['-cp', classPath, 'Squares', cluster.master], { limitMs: LIMIT_MS, env });
  assert.equal(ended.code, 0, lastLines(ended));
  const wanted = Array.from({ length: 10 }, (_, i) => `${i + 1} * ${i + 1} = ${(i + 1) ** 2}`);
  assert.deepEqual(ended.stdout.trim().split('\n').sort(), wanted.sort());
  await cluster.isIdle();
}

export const JAVA_DRIVERS: Client = {
  name: 'Java API of Mesos',
  version: '1.11.0',
  registry: 'Maven Central',
  async run({ directory, ground, check }) {
    await buildDrivers();
    const mesos = await copyDependencies(POM, join(directory, 'mesos'), PROVIDED);
    const older = await copyDependencies(OLDER, join(directory, 'older'), PROVIDED);
    const oldest = await copyDependencies(OLDER, join(directory, 'oldest'), PROVIDED, '-Dmesos.version=0.21.1');
    const classPath = await compile(directory, mesos);
    const program = 'docs/examples/Squares.java';
    const what = '[F33] [G5] scheduler and executor run ten tasks and exchange messages';
    await check({ program, what }, async () =>
      squares(await startCluster(ground, KIND, { agents: 1 }), `${classPath}:${mesos}`),
    );
    const { options, certificate, password } = makeSecure(directory);
    const secure = await startCluster(ground, KIND, { agents: 1, ...options });
    await check({ program, what: 'the same over TLS with a certificate' }, () =>
      squares(secure, `${classPath}:${mesos}`, certificate),
    );
    await check({ program, what: 'the same with a password and the classes of Mesos 1.7' }, () =>
      squares(secure, `${classPath}:${older}`, password),
    );
    await check({ program, what: 'the same with a certificate and the classes of Mesos 0.21' }, () =>
      squares(secure, `${classPath}:${oldest}`, certificate),
    );
  },
};

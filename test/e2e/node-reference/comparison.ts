/**
 * Runs the export `work` of files in a plain worker thread, and on an agent that cannot see their project.
 * METE_RELEASE names a built checkout of another version, which then sends the functions.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { endOf } from '../ground.js';
import { openProject, type Project } from '../project.js';

export type Outcome = { readonly value: unknown } | { readonly error: string };

export interface Compared {
  readonly node: Outcome;
  readonly agent: Outcome;
}

/** The folder of the project that NODE_PATH names. */
export const GLOBAL_FOLDER = 'global';

const TIMEOUT_MS = 10 * 60_000;

const OUTCOME = `export const outcomeOf = (start) =>
  start().then((value) => ({ value }), (error) => ({ error: \`\${error.code ?? error.name}: \${error.message}\` }));`;

const THREAD = `import { parentPort, workerData } from 'node:worker_threads';
  import { outcomeOf } from './outcome.mjs';
  parentPort.postMessage(await outcomeOf(async () => (await import(workerData)).work()));`;

const MAIN = `import { once } from 'node:events';
  import { Worker } from 'node:worker_threads';
  import { connect } from 'mete';
  import { outcomeOf } from './outcome.mjs';

  const cluster = await connect();
  const all = {};
  const [options, ...files] = process.argv.slice(2);
  for (const file of files) {
    const url = new URL(file, import.meta.url).href;
    const agent = await outcomeOf(async () => cluster.run((await import(url)).work, undefined, { memMb: 1024, ...JSON.parse(options) }));

    const thread = new Worker(new URL('./thread.mjs', import.meta.url), { workerData: url });
    const [node] = await once(thread, 'message');
    await thread.terminate();
    all[file] = { node, agent };
  }
  await cluster.close();
  process.stdout.write(JSON.stringify(all), () => process.exit());`;

export async function openComparison(): Promise<Project> {
  const project = await openProject();
  project.write({ 'compare.mjs': MAIN, 'thread.mjs': THREAD, 'outcome.mjs': OUTCOME });
  return project;
}

/** By file. The agent runs first, so it cannot profit from what the thread writes. */
export async function compare(
  project: Project,
  files: readonly string[],
  options: object = {},
): Promise<Record<string, Compared>> {
  const { ground, cluster, directory } = project;
  const env = { METE_MASTER: cluster.master, NODE_PATH: join(directory, GLOBAL_FOLDER) };
  const running = ground.start([JSON.stringify(options), ...files], { program: 'compare.mjs', cwd: directory, env });

  const { code, stdout, stderr } = await endOf(running, 'the comparison', TIMEOUT_MS);
  assert.equal(code, 0, stderr);
  return JSON.parse(stdout);
}

/** The call has failed for a file, with an error that names the file and both fixes. */
export function assertNeeds({ node, agent }: Compared, path: string): void {
  assert.ok('value' in node, `the reference has failed: ${JSON.stringify(node)}`);
  assert.ok('error' in agent && agent.error.includes(`${path}, `), JSON.stringify(agent));
  assert.match(agent.error, /^FILE_NOT_SENT: .*the option "files".*\.meteignore/);
}

export function assertEqual({ node, agent }: Compared): void {
  assert.ok('value' in node, `the reference has failed: ${JSON.stringify(node)}`);
  assert.deepEqual(agent, node);
}

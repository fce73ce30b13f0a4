/** Public names of released versions still exist, so that programs of users keep working. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { runCli } from '../../src/clients/cli/program.js';
import * as library from '../../src/index.js';
import { type Cluster, PORTABLE, startCluster } from '../e2e/cluster.js';
import { type Ground, openGround } from '../e2e/ground.js';
import { commandNames, exportedTypes, exportedValues, recordedNames, type RunCli } from './names.js';

function assertHas(list: string, names: readonly string[]): void {
  const known = new Set(names);
  const gone = recordedNames(list).filter((name) => !known.has(name));
  assert.deepEqual(gone, [], 'released names are gone: restore them, as deprecated aliases if they are renamed');
}

test('exports of the library, methods of its classes, and types exist', () => {
  assertHas('exports', exportedValues(library));
  assertHas('types', exportedTypes('src/index.ts'));
});

test('commands, their flags and environment variables exist', async () => {
  assertHas('commands', await commandNames(runCli as RunCli));
});

describe('HTTP routes', { timeout: 120_000 }, () => {
  let ground: Ground;
  let cluster: Cluster;
  before(async () => {
    ground = await openGround();
    cluster = await startCluster(ground, PORTABLE, { agents: 1 });
  });
  after(() => ground.close());

  test('routes of masters and agents exist', async () => {
    const addresses: Readonly<Record<string, string>> = { master: cluster.master, agent: cluster.agents[0]!.address };
    const gone: string[] = [];
    for (const line of recordedNames('routes')) {
      const [process, method, path] = line.split(' ') as [string, string, string];
      const url = `http://${addresses[process]}${path.replace(/:\w+|\*$/, 'x')}`;
      // OPTIONS changes nothing. A route with any method may respond as it likes, but not with 404.
      const answer = await fetch(url, { method: 'OPTIONS', redirect: 'manual' });
      await answer.body?.cancel();
      const allowed = answer.headers.get('allow')?.split(', ') ?? [];
      const isThere = answer.status !== 404 && (method === '*' || allowed.includes(method));
      if (!isThere) gone.push(`${line}: ${answer.status}`);
    }
    assert.deepEqual(gone, []);
  });
});

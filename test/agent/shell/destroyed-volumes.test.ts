/** A later volume never gets the data of a destroyed one, even if the agent has failed to delete that. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import type { CoreAccess } from '../../../src/agent/shell/core-access.js';
import { clearVolumes, markDestroyed, resumeClearing } from '../../../src/agent/shell/volumes.js';
import { openVolumes } from '../../../src/containers/sandbox/persistent-volumes.js';
import type { Resource } from '../../../src/protocol/messages/common.js';
import { resourcesFromMessages } from '../../../src/resources/message-form.js';

const VOLUME: Resource = {
  name: 'disk',
  type: 'SCALAR',
  scalar: 5,
  reservations: [{ type: 'DYNAMIC', role: 'db' }],
  disk: {
    persistence: { id: 'v' },
    volume: { containerPath: 'data', mode: 'RW' },
    source: { type: 'MOUNT', mount: { root: 'disk' } },
  },
};

async function failToDelete(t: TestContext) {
  const path = mkdtempSync(join(tmpdir(), 'mete-destroyed-'));
  t.after(() => rmSync(path, { recursive: true, force: true }));
  const warnings: string[] = [];
  const options = { workDir: { path }, log: (_level: string, text: string) => void warnings.push(text) };
  const open = (): string => openVolumes(path, [VOLUME], path)[0]!.path;
  const disk = open();
  writeFileSync(join(disk, 'rows'), 'old');

  markDestroyed(options, [VOLUME]);
  renameSync(disk, `${disk}.away`);
  await clearVolumes(options, [VOLUME]);
  renameSync(`${disk}.away`, disk);
  assert.deepEqual(warnings, ['failed to delete a persistent volume']);

  const restart = (volumes: Resource[]) =>
    resumeClearing(options, { state: { checkpointedResources: resourcesFromMessages(volumes) } } as CoreAccess);
  return { disk, open, restart };
}

test('no task gets the directory of a destroyed volume until a restart has emptied it', async (t) => {
  const { open, restart } = await failToDelete(t);
  assert.throws(open, /data of a destroyed volume/);

  await restart([]);
  assert.deepEqual(readdirSync(open()), []);
});

test('a restart deletes nothing from a volume that exists', async (t) => {
  const { disk, restart } = await failToDelete(t);
  await restart([VOLUME]);
  assert.equal(existsSync(join(disk, 'rows')), true);
});

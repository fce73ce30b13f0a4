/** The files of sandboxes: persistent volumes are readable through their links, other directories are not. */
import assert from 'node:assert/strict';
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { test } from 'node:test';
import { mayReadPath } from '../../../src/agent/shell/file-access.js';
import { sandboxRoots } from '../../../src/agent/shell/sandbox-roots.js';
import { readAcls } from '../../../src/authorizer/acls.js';
import { createAuthorizer } from '../../../src/authorizer/authorizer.js';
import { linkVolumes, openVolumes } from '../../../src/containers/sandbox/persistent-volumes.js';
import { printMode } from '../../../src/platform/http/file-routes.js';
import { createFiles } from '../../../src/platform/http/virtual-files.js';
import type { Resource } from '../../../src/protocol/messages/common.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { folderFor } from '../../platform/http/fixtures.js';
import { FRAMEWORK, frameworkInfo, Harness } from '../core/harness.js';

function volume(id: string): Resource {
  const disk = { persistence: { id }, volume: { mode: 'RW', containerPath: id } } as const;
  return { name: 'disk', type: 'SCALAR', scalar: 10, reservations: [{ type: 'DYNAMIC', role: 'dev' }], disk };
}

test('a sandbox shows the persistent volumes that its executor uses, and no others', async (t) => {
  const workDir = realpathSync(await folderFor(t));
  const agent = Harness.registered({ workDir, resources: parseResources('cpus:4;mem:1024;disk:100') });
  const [own, other] = [volume('own'), volume('other')];
  agent.fromMaster({ type: 'CHECKPOINT_RESOURCES', resources: [own, other] });
  const link = agent.running('t1', { resources: [own] });
  const { directory } = agent.executor();
  mkdirSync(directory, { recursive: true });
  symlinkSync(basename(directory), join(dirname(directory), 'latest'));
  const volumes = openVolumes(workDir, [own, other], directory);
  linkVolumes(volumes, directory);
  for (const { path } of volumes) writeFileSync(join(path, 'file'), 'kept');
  symlinkSync(volumes[1]!.path, join(volumes[0]!.path, 'out'));

  const files = createFiles(sandboxRoots({ state: agent.state, workDir }));
  const refused = { status: 400, message: 'Resolved path is inaccessible.\n' };
  const latest = `/frameworks/${FRAMEWORK}/executors/e1/runs/latest`;
  for (const sandbox of [directory, latest]) {
    const kinds = async (path: string): Promise<string[]> =>
      (await files.list(path)).map((file) => `${printMode(file.mode!)[0]} ${basename(file.path)}`);
    assert.deepEqual(await kinds(sandbox), ['l other', 'd own']);
    assert.deepEqual(await kinds(`${sandbox}/own`), ['- file', 'l out']);
    assert.equal(Buffer.from((await files.read(`${sandbox}/own/file`, 0)).data).toString(), 'kept');
    for (const path of ['other', 'other/file', 'own/out/file']) {
      await assert.rejects(files.read(`${sandbox}/${path}`, 0), refused, path);
    }
  }

  const users = { values: [frameworkInfo().user] };
  const acls = { permissive: true, access_sandboxes: [{ principals: { type: 'NONE' }, users }] };
  const where = { state: agent.state, workDir };
  assert.equal(mayReadPath(createAuthorizer(readAcls(acls)), 'dev', where, `${latest}/own/file`), false);

  agent.update(link, 't1', 'TASK_FINISHED', 1);
  await assert.rejects(files.read(`${latest}/own/file`, 0), refused, 'later tasks of other users may use the volume');
});

/** What containers with images take and free, with networks that only note their calls. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { Networks } from '../../../src/containers/cni/networks.js';
import type { ContainerRequest } from '../../../src/containers/containerizer.js';
import type { ContainerInfo } from '../../../src/protocol/messages/container.js';
import { SKIP as skip, storeOf } from './busybox.js';
import { openContainers } from './containers.js';

const root = mkdtempSync(join(tmpdir(), 'mete-oci-'));
after(() => rmSync(root, { recursive: true, force: true }));

const IMAGE: ContainerInfo = { type: 'MESOS', mesos: { image: { type: 'DOCKER', docker: { name: 'busybox' } } } };

function requestOf(containerId: string, signal: AbortSignal): ContainerRequest {
  const directory = join(root, `sandbox-${containerId}`);
  mkdirSync(directory);
  const resolveSecret = (): Buffer => Buffer.from('');
  return { containerId, container: IMAGE, command: {}, resources: [], directory, user: null, resolveSecret, signal };
}

function networksWith(more: Partial<Networks>): Networks {
  const attach = (): ReturnType<Networks['attach']> => Promise.resolve({ type: 'host', files: {} });
  return { refuse: () => null, attach, detach: () => Promise.resolve(), ...more };
}

test('a container holds its image until it is detached, so that a crash in between leaves no network', async () => {
  const images = storeOf([]);
  const held: number[] = [];
  const detach = async (): Promise<void> => {
    await turn();
    held.push((await images.holders()).length);
  };
  const containers = openContainers(join(root, 'order'), images, { networks: networksWith({ detach }) });
  await containers.prepare(requestOf('c1', new AbortController().signal), IMAGE);
  await containers.release('c1');
  assert.deepEqual([held, await images.holders()], [[1], []]);
});

test('a container is freed although a killed `runc exec` has left a mount in its state', { skip }, async (t) => {
  const images = storeOf([]);
  const containers = openContainers(join(root, 'mount'), images, { networks: networksWith({}) });
  const { oci } = await containers.prepare(requestOf('c3', new AbortController().signal), IMAGE);

  const state = join(oci.root, oci.id);
  const leftover = join(state, 'runc.4TGo5o');
  mkdirSync(state, { recursive: true });
  writeFileSync(leftover, '');
  execFileSync('mount', ['--bind', '--read-only', oci.runtime, leftover]);
  t.after(() => spawnSync('umount', [leftover]));

  await containers.release('c3');
  assert.deepEqual([existsSync(state), existsSync(oci.bundle), await images.holders()], [false, false, []]);
});

test('a container that is released while it joins a network is detached afterwards', async () => {
  const calls: string[] = [];
  const events = new EventEmitter();
  const joining = once(events, 'joining');
  const networks = networksWith({
    attach: async () => {
      events.emit('joining');
      await once(events, 'joined');
      calls.push('attached');
      return { type: 'host', files: {} };
    },
    detach: () => Promise.resolve(void calls.push('detached')),
  });
  const containers = openContainers(join(root, 'release'), storeOf([]), { networks });
  const giveUp = new AbortController();
  const prepared = assert.rejects(containers.prepare(requestOf('c2.1', giveUp.signal), IMAGE));
  await joining;
  giveUp.abort();
  const released = containers.release('c2');
  await turn();
  events.emit('joined');
  await Promise.all([prepared, released]);
  assert.deepEqual(calls, ['attached', 'detached']);
});

/** The files of a volume pass from root to its next user, but no file of the machine passes with them. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  linkSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, test } from 'node:test';
import { canSwitchUser } from '../../../src/containers/launch/users.js';
import { openVolumes } from '../../../src/containers/sandbox/persistent-volumes.js';
import type { Resource } from '../../../src/protocol/messages/common.js';

const [ALICE, BOB] = [61001, 61002];
const DISK = { persistence: { id: 'db' }, volume: { containerPath: 'data', mode: 'RW' } } as const;
const skip = canSwitchUser() && process.platform === 'linux' ? false : 'needs root on Linux';

describe('a volume that root has used', { skip }, () => {
  let root: string;
  beforeEach(() => void (root = mkdtempSync(join(tmpdir(), 'mete-owners-'))));
  afterEach(() => rmSync(root, { recursive: true }));

  function open(uid: number, fields: object = {}, isShared = false): string {
    const sandbox = mkdtempSync(join(root, 'sandbox-'));
    chownSync(sandbox, uid, uid);
    const volume = { name: 'disk', type: 'SCALAR', scalar: 1, role: 'ads', disk: DISK, ...fields } as Resource;
    return openVolumes(root, [volume], sandbox, isShared)[0]!.path;
  }

  function write(directory: string, name: string): string {
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, name), '');
    return join(directory, name);
  }

  const ownersOf = (...paths: string[]): number[] => paths.map((path) => lstatSync(path).uid);

  test('passes with the files of root, also those with two names; other users keep theirs for a rollback', () => {
    const path = open(ALICE);
    const earlier = write(path, 'earlier');
    chownSync(earlier, ALICE, ALICE);
    open(0);
    const [rows, twice] = [write(join(path, 'a'), 'rows'), write(path, 'twice')];
    linkSync(twice, join(path, 'a/again'));
    chmodSync(rows, 0o4755);

    open(BOB);
    assert.deepEqual(ownersOf(path, join(path, 'a'), rows, twice, earlier), [BOB, BOB, BOB, BOB, ALICE]);
    assert.equal(lstatSync(rows).mode & 0o7777, 0o755);
  });

  test('passes no file that it only links to', () => {
    const path = open(0);
    const outside = join(root, 'outside');
    const [soft, hard, below] = ['soft', 'hard', 'below'].map((name) => write(outside, name));
    symlinkSync(soft!, join(path, 'soft'));
    symlinkSync(outside, join(path, 'folder'));
    for (const name of ['hard', 'again']) linkSync(hard!, join(path, name));

    open(ALICE);
    assert.deepEqual(ownersOf(path, outside, soft!, hard!, below!), [ALICE, 0, 0, 0, 0]);
  });

  test('passes no device and nothing that is mounted in it', (t) => {
    const path = open(0);
    const [device, mount, outside] = [join(path, 'null'), join(path, 'mount'), join(root, 'outside')];
    const file = write(outside, 'file');
    mkdirSync(mount);
    const succeeds = (command: string, ...words: string[]): boolean => spawnSync(command, words).status === 0;
    if (!succeeds('mknod', device, 'c', '1', '3') || !succeeds('mount', '--bind', outside, mount))
      return t.skip('needs the rights to make devices and to mount');

    try {
      open(ALICE);
    } finally {
      execFileSync('umount', [mount]);
    }
    assert.deepEqual(ownersOf(path, device, outside, file), [ALICE, 0, 0, 0]);
  });

  for (const [kind, fields, isShared] of [
    ['is a MOUNT disk', { disk: { ...DISK, source: { type: 'MOUNT', mount: { root: 'mounted' } } } }, false],
    ['is shared', { shared: {} }, false],
    ['belongs to the executor of a group', {}, true],
  ] as const) {
    test(`leaves root its files if it ${kind}`, () => {
      const file = write(open(0, fields, isShared), 'file');
      assert.deepEqual(ownersOf(open(ALICE, fields, isShared), file), [ALICE, 0]);
    });
  }
});

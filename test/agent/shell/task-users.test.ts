/** Uids of principals and roles: nobody shares one, and each stays what it is. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { ownerOfId } from '../../../src/agent/shell/task-accounts.js';
import { TaskUsers } from '../../../src/agent/shell/task-users.js';

function fileFor(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'mete-task-users-'));
  t.after(() => rmSync(directory, { recursive: true }));
  return join(directory, 'task-users.json');
}

const RANGE = { first: 60578, last: 60581 };
const nameOf = (principal: string): string => `mete-task/principal/${principal}`;
const uidOf = (users: TaskUsers, principal: string): number => users.find(nameOf(principal))!.uid;

test('each name has a uid of its own, also after a restart and with another range', (t) => {
  const path = fileFor(t);
  const users = new TaskUsers(path, RANGE);
  const names = ['jobs', 'a"b\\,c', '', 'ünï/code'];
  const uids = names.map((name) => uidOf(users, name));
  assert.deepEqual([...uids].sort(), [60578, 60579, 60580, 60581]);
  assert.deepEqual(
    names.map((name) => uidOf(users, name)),
    uids,
  );
  assert.equal(statSync(path).mode & 0o777, 0o600);
  const later = new TaskUsers(path, { first: 70000, last: 70000 });
  assert.deepEqual(
    names.map((name) => uidOf(later, name)),
    uids,
  );
  assert.equal(uidOf(later, 'new'), 70000);
});

test('agents choose the same uid for a name, unless it is taken', (t) => {
  const range = { first: 60578, last: 61183 };
  const [one, other] = [new TaskUsers(fileFor(t), range), new TaskUsers(fileFor(t), range)];
  uidOf(one, 'etl');
  assert.equal(uidOf(one, 'jobs'), uidOf(other, 'jobs'));
});

test('a range without free uids is an error, never a shared user', (t) => {
  const users = new TaskUsers(fileFor(t), { first: 60578, last: 60578 });
  uidOf(users, 'a');
  assert.throws(() => uidOf(users, 'b'), /each of the 1 users of --task-users belongs to another.*extend the range/);
});

test('without --task-users, running tasks keep their users, but no name gets a new one', (t) => {
  const path = fileFor(t);
  const uid = uidOf(new TaskUsers(path, RANGE), 'a');
  const later = new TaskUsers(path, null);
  assert.equal(uidOf(later, 'a'), uid);
  assert.throws(() => uidOf(later, 'b'), /--task-users/);
});

test('other names are not task users', (t) => {
  const users = new TaskUsers(fileFor(t), RANGE);
  assert.deepEqual(['root', 'nobody', 'mete-task', ''].map(users.find), [null, null, null, null]);
});

test('a corrupted file is an error', (t) => {
  const path = fileFor(t);
  uidOf(new TaskUsers(path, RANGE), 'a');
  const text = readFileSync(path, 'utf8');
  for (const bad of ['', text.slice(0, -3), '[]', '{"a":"0"}', '{"a":-1}']) {
    writeFileSync(path, bad);
    assert.throws(() => new TaskUsers(path, RANGE), /CHECKPOINT_CORRUPT|corrupted/, bad);
  }
});

test('a uid that the machine knows is skipped, and refused if it was assigned before', (t) => {
  const path = fileFor(t);
  const range = { first: 60578, last: 60580 };
  const users = new TaskUsers(path, range, (id) => (id === 60579 ? null : 'user anna'));
  assert.equal(uidOf(users, 'a'), 60579);
  assert.throws(() => uidOf(users, 'b'), /belongs to another principal, role or account/);

  assert.throws(() => uidOf(new TaskUsers(path, range, () => 'user ben'), 'a'), /uid 60579 belongs to the user ben/);
  assert.deepEqual([ownerOfId(0), ownerOfId(60579)], ['user root', null]);
});

/** The ACLs that an agent gets from its master: they apply at once and after a restart. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { ClusterAcls } from '../../../src/agent/shell/cluster-acls.js';
import { aclsOfMembers, aclsToJson, readAcls } from '../../../src/authorizer/acls.js';
import { approvesFramework, type Authorizer, createAuthorizer } from '../../../src/authorizer/authorizer.js';
import { taskUserOf } from '../../../src/base/task-user.js';

const NOBODY = { principals: { type: 'ANY' }, users: { values: ['nobody'] } };
const onlyNobody = JSON.stringify({ run_tasks: [NOBODY], permissive: false });

function opener(t: TestContext): { directory: string; logs: string[]; open: (own?: Authorizer) => ClusterAcls } {
  const directory = mkdtempSync(join(tmpdir(), 'mete-acls-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const logs: string[] = [];
  const log = (level: string, text: string): void => void logs.push(`${level} ${text}`);
  return { directory, logs, open: (own) => new ClusterAcls({ directory, own, log }) };
}

function mayRun({ approves }: Authorizer): boolean[] {
  return ['nobody', 'root'].map((user) => approves('a', 'RUN_TASK', user));
}

test('the ACLs of the master replace the former ones and survive a restart', (t) => {
  const { directory, open } = opener(t);
  const acls = open();
  assert.deepEqual(mayRun(acls), [true, true]);
  acls.use(onlyNobody);
  assert.deepEqual(mayRun(acls), [true, false]);
  assert.deepEqual(mayRun(open()), [true, false]);
  acls.use(null);
  assert.deepEqual(mayRun(acls), [true, true]);
  assert.equal(existsSync(join(directory, 'acls.json')), false);
});

test('an agent that awaits its master forbids everything, unless it has stored ACLs or its own', (t) => {
  const { directory } = opener(t);
  const open = (own?: Authorizer) => new ClusterAcls({ directory, own, awaitsMaster: true, log: () => undefined });
  assert.deepEqual(mayRun(open(createAuthorizer(readAcls({})))), [true, true]);

  const acls = open();
  assert.deepEqual(mayRun(acls), [false, false]);
  acls.use(onlyNobody);
  assert.deepEqual(mayRun(open()), [true, false]);
});

test('lists that this agent does not know are ignored', (t) => {
  const acls = opener(t).open();
  acls.use(JSON.stringify({ ...(JSON.parse(onlyNobody) as object), fly_to_moon: [{ principals: {}, rockets: {} }] }));
  assert.deepEqual(mayRun(acls), [true, false]);
});

test('ACLs that cannot be read forbid everything', (t) => {
  const { directory, logs, open } = opener(t);
  writeFileSync(join(directory, 'acls.json'), onlyNobody.slice(5));
  assert.deepEqual(mayRun(open()), [false, false]);
  assert.deepEqual(logs, ['error cannot read the ACLs of the cluster; all clients are rejected']);
});

test('both the ACLs of the cluster and those of the agent must permit an action', (t) => {
  const rule = { principals: { type: 'ANY' }, users: { values: ['root'] } };
  const acls = opener(t).open(createAuthorizer(readAcls({ run_tasks: [rule], permissive: false })));
  assert.deepEqual(mayRun(acls), [false, true]);
  acls.use(onlyNobody);
  assert.deepEqual(mayRun(acls), [false, false]);
});

test('a closed agent takes every principal for a user, until its master names the operators', (t) => {
  const { directory } = opener(t);
  const open = (): ClusterAcls => new ClusterAcls({ directory, isClosed: true, log: () => undefined });
  const viewers = ({ approves }: Authorizer): boolean[] =>
    [null, 'ops', 'ann'].map((one) => approves(one, 'VIEW_FLAGS'));
  const acls = open();
  assert.deepEqual(viewers(acls), [true, false, false]);

  acls.use(JSON.stringify(aclsToJson(aclsOfMembers({ operators: ['ops'], readers: [] }))));
  for (const one of [acls, open()]) assert.deepEqual(viewers(one), [true, true, false]);
});

test("a framework's secrets need its owner's right in the cluster, and its principal's in the agent's own ACLs", (t) => {
  const own = readAcls({ use_secrets: [{ principals: { values: ['guest'] }, secrets: { type: 'NONE' } }] });
  const acls = opener(t).open(createAuthorizer(own));
  acls.use(JSON.stringify(aclsToJson(aclsOfMembers({ operators: [], readers: [] }))));
  const mayUse = (user: string, principal: string): boolean =>
    approvesFramework(acls, { user, principal }, 'USE_SECRET', 'db');
  assert.deepEqual(
    [mayUse('root', 'ann'), mayUse(taskUserOf('ann'), 'ann'), mayUse('root', 'guest')],
    [true, false, false],
  );
});

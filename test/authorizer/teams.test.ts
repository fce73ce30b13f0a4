/** Teams and operators: their rules, exceptions, and the lists that agents get in their place. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { aclsToJson, readAcls } from '../../src/authorizer/acls.js';
import { ALL_ACTIONS } from '../../src/authorizer/actions.js';
import { createAuthorizer, LiveAuthorizer, managesRole } from '../../src/authorizer/authorizer.js';
import { permissionsOf } from '../../src/authorizer/permissions.js';
import { mayAttach } from '../../src/agent/shell/v1/container-permissions.js';
import { accessForAgent, isPermitted, replacesLogin } from '../../src/master/core/authorization.js';
import type { MasterState } from '../../src/master/core/state.js';
import { createAccess } from '../../src/platform/http/access.js';
import fc from '../property.js';

const readDoc = (path: string): string => readFileSync(new URL(`../../docs/${path}`, import.meta.url), 'utf8');
const EXAMPLE = JSON.parse(readDoc('examples/teams.json')) as object;

const ANY = { type: 'ANY' };
const NONE = { type: 'NONE' };
const CAROL = { values: ['carol'] };

function masterWith(json: object): MasterState {
  return { authorizer: new LiveAuthorizer(readAcls(json)), settings: {}, revokedCertificates: new Set() } as never;
}

test('the load balancer of the example sees the jobs of all teams, but not their output', () => {
  const { permissions } = permissionsOf(readAcls(EXAMPLE), 'lb');
  const lists = permissions.filter(({ allowed }) => allowed).map(({ list }) => list);
  assert.deepEqual(lists.sort(), ['set_priorities', 'view_frameworks', 'view_roles', 'view_tasks']);
});

test('a team has its roles, those below them, and their secrets; others have nothing', () => {
  const { approves } = createAuthorizer(readAcls({ teams: { ads: { members: ['carol'] } } }));
  const names = ['ads', 'ads/a/b', 'ads2', 'web/ads', '*'];

  assert.deepEqual(
    names.filter((role) => approves('carol', 'REGISTER_FRAMEWORK', role)),
    ['ads', 'ads/a/b'],
  );
  assert.deepEqual(
    names.filter((secret) => approves('carol', 'USE_SECRET', secret)),
    ['ads/a/b'],
  );
  for (const other of ['bob', null]) assert.ok(ALL_ACTIONS.every((action) => !approves(other, action, 'ads')));
});

test('a list restricts members but not operators, and the permissions name the deciding rule', () => {
  const acls = readAcls({ ...EXAMPLE, run_commands: [{ principals: ANY, roles: NONE }] });
  const { approves } = createAuthorizer(acls);
  assert.ok(ALL_ACTIONS.every((action) => approves('ops', action, 'ads')));
  assert.equal(approves('carol', 'RUN_COMMAND', 'ads'), false);

  const { permissions } = permissionsOf(acls, 'carol');
  assert.deepEqual(
    permissions.filter(({ list }) => list === 'run_commands' || list === 'read_jobs'),
    [
      { list: 'run_commands', objects: null, allowed: false, rule: 'run_commands[0]' },
      { list: 'read_jobs', objects: ['ads', 'ads/%'], allowed: true, rule: 'teams.ads' },
    ],
  );
});

test("a former member's volume is the team's, unless a rule denies it", () => {
  const needed = { action: 'DESTROY_VOLUME', object: 'leaver', roles: ['ads'] } as const;
  const state = masterWith({ ...EXAMPLE, destroy_volumes: [{ principals: CAROL, creator_principals: NONE }] });
  assert.deepEqual(
    ['alice', 'carol', 'bob'].filter((name) => isPermitted(state, name, needed)),
    ['alice'],
  );
});

test('files without teams share no role', () => {
  const acls = readAcls({ manage_jobs: [{ principals: ANY, roles: ANY }] });
  assert.equal(managesRole(createAuthorizer(acls), 'carol', 'ads'), false);

  const denied = permissionsOf(acls, 'carol').permissions.filter(({ allowed }) => !allowed);
  assert.deepEqual(
    denied.map(({ list }) => list),
    ['read_jobs', 'share_roles'],
  );
});

test("a member runs commands as a colleague's task user, but as no other user and in no other role", () => {
  const access = createAccess({ authorizer: createAuthorizer(readAcls(EXAMPLE)) });
  const mayType = (principal: string, role: string, user?: string): boolean => {
    const framework = { info: { principal, roles: [role], user: 'root' } };
    const parent = {
      user: `mete-task/principal/${principal}`,
      info: {},
      launched: new Map(),
      queued: new Map(),
      framework,
    };
    return mayAttach(access, 'carol', parent as never, user, 'ATTACH_CONTAINER_INPUT');
  };

  assert.ok(mayType('alice', 'ads') && mayType('leaver', 'ads'));
  assert.ok(!mayType('alice', 'web') && !mayType('ops', 'ads'));
  assert.ok(!mayType('alice', 'ads', 'root') && !mayType('alice', 'ads', 'mete-task/principal/bob'));
});

test('the task user replaces a login unless run_tasks permits the login or root', () => {
  const isReplaced = (user: string): boolean =>
    replacesLogin(
      masterWith({ ...EXAMPLE, run_tasks: [{ principals: CAROL, users: { values: [user] } }] }),
      'carol',
      'cj',
    );
  assert.deepEqual(['other', 'cj', 'root'].map(isReplaced), [true, false, false]);
});

test('mistakes are rejected with their place', () => {
  const cases: [object, RegExp][] = [
    [{ team: {} }, /did you mean teams/],
    [{ operators: 'ops' }, /acls.operators .*not a list/],
    [{ teams: { ads: ['alice'] } }, /acls.teams.ads .*"members"/],
    [{ teams: { ads: { member: [] } } }, /"member": unknown field/],
    [{ teams: { ads: { members: ['alice, carol'] } } }, /acls.teams.ads.members .*not one name/],
    [{ teams: { ads: { members: [], roles: ['ads/*'] } } }, /acls.teams.ads.roles .*not a role/],
  ];
  for (const [json, message] of cases) assert.throws(() => readAcls(json), message);
});

test('agents get lists that decide as the teams do, and printed ACLs read back the same', async () => {
  const people = ['a', 'b', 'c'];
  const objects = ['x', 'x/y', 'x/%', '*', 'mete-task'];
  const entity = (names: string[]) =>
    fc.oneof(fc.constantFrom(ANY, NONE), fc.record({ values: fc.subarray(names, { minLength: 1 }) }));
  const rules = (field: string) =>
    fc.array(fc.record({ principals: entity(people), [field]: entity(objects) }), { maxLength: 2 });
  const team = fc.record({ members: fc.subarray(people), roles: fc.subarray(objects) });
  const parts = {
    permissive: fc.boolean(),
    operators: fc.subarray(people),
    teams: fc.record({ one: team, two: team }),
    register_frameworks: rules('roles'),
    run_commands: rules('roles'),
    run_tasks: rules('users'),
  };

  await fc.assert(
    fc.property(fc.record(parts, { requiredKeys: ['teams'] }), fc.constantFrom(...objects), (json, object) => {
      const state = masterWith(json);
      const { acls, approves } = state.authorizer!;
      assert.deepEqual(readAcls(aclsToJson(acls)), acls);

      const sent = accessForAgent(state);
      assert.doesNotMatch(sent.fullAcls!, /teams|operators/);
      const ofAgent = createAuthorizer(readAcls(JSON.parse(sent.fullAcls!)));
      for (const action of ALL_ACTIONS)
        assert.equal(ofAgent.approves('a', action, object), approves('a', action, object));
    }),
  );
});

/** The authorizer, checked against Mesos' two matrices, for every action and every kind of invalid ACLs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import { type Entity, readAcls, type Rule } from '../../src/authorizer/acls.js';
import { type Action, ACTIONS, INSTEAD } from '../../src/authorizer/actions.js';
import { createAuthorizer } from '../../src/authorizer/authorizer.js';
import { MeteError } from '../../src/base/errors.js';

const ALL = Object.keys(ACTIONS) as Action[];
const ANYTHING = { type: 'ANY' } as const;
const NOTHING = { type: 'NONE' } as const;
const some = (...values: string[]): Entity => ({ type: 'SOME', values });

/** ACLs in JSON with one list of rules. */
function aclsOf(action: Action, rules: readonly Rule[], permissive: boolean): object {
  const { list, objects } = ACTIONS[action];
  return { permissive, [list]: rules.map((rule) => ({ principals: rule.principals, [objects]: rule.objects })) };
}

/**
 * Mesos' matrices: rows are requests (a name, or any), columns are rules (SOME with or without the name, NONE, ANY).
 */
const MATCHES = {
  some: { has: true, lacks: false, NONE: true, ANY: true },
  any: { SOME: false, NONE: true, ANY: true },
};
const ALLOWS = {
  some: { has: true, lacks: false, NONE: false, ANY: true },
  any: { SOME: false, NONE: false, ANY: true },
};

function look(matrix: typeof MATCHES, request: string | undefined, entity: Entity): boolean {
  if (request === undefined) return matrix.any[entity.type];
  if (entity.type !== 'SOME') return matrix.some[entity.type];
  return matrix.some[entity.values.includes(request) ? 'has' : 'lacks'];
}

/** A direct implementation of Mesos' local authorizer. */
function oracle(
  rules: readonly Rule[],
  permissive: boolean,
  areRoles: boolean,
  principal: string | undefined,
  object: string | undefined,
): boolean {
  const split = rules.flatMap((rule) => {
    if (!areRoles || rule.objects.type !== 'SOME') return [rule];
    const { values } = rule.objects;
    const plain = values.filter((value) => !value.endsWith('/%'));
    const wide = values.filter((value) => value.endsWith('/%')).map((value) => ({ ...rule, objects: some(value) }));
    return plain.length === 0 ? wide : [...wide, { ...rule, objects: some(...plain) }];
  });
  for (const { principals, objects } of split) {
    if (!look(MATCHES, principal, principals)) continue;
    const role = areRoles && objects.type === 'SOME' && objects.values[0]!.endsWith('/%') ? objects.values[0]! : null;
    if (role === null) {
      if (look(MATCHES, object, objects)) return look(ALLOWS, principal, principals) && look(ALLOWS, object, objects);
    } else if (object?.startsWith(role.slice(0, -1)) === true) return look(ALLOWS, principal, principals);
  }
  return permissive;
}

const NAMES = ['a', 'b', 'a/x', 'a/x/y', 'ab'];
const name = fc.constantFrom(...NAMES);
const object = fc.constantFrom(...NAMES, 'a/%', 'a/x/%');
const entityOf = (value: fc.Arbitrary<string>): fc.Arbitrary<Entity> => {
  const named = fc.array(value, { minLength: 1, maxLength: 3 }).map((values) => some(...values));
  return fc.oneof(fc.constant(ANYTHING), fc.constant(NOTHING), named);
};
const rule = fc.record({ principals: entityOf(name), objects: entityOf(object) });

test('[B91] the first matching rule decides, otherwise `permissive`, as in Mesos', async () => {
  const action = fc.constantFrom<Action>('RUN_TASK', 'REGISTER_FRAMEWORK', 'RESERVE_RESOURCES', 'UNRESERVE_RESOURCES');
  const asked = fc.option(name, { nil: undefined });
  const about = fc.option(fc.constantFrom(...NAMES), { nil: undefined });
  const rulesOf = fc.array(rule, { maxLength: 5 });
  await fc.assert(
    fc.property(action, rulesOf, fc.boolean(), asked, about, (of, rules, permissive, who, what) => {
      const authorizer = createAuthorizer(readAcls(aclsOf(of, rules, permissive)));
      const expected = oracle(rules, permissive, ACTIONS[of].kind === 'role', who, what);
      assert.equal(authorizer.approves(who ?? null, of, what), expected);
    }),
    { numRuns: 2000 },
  );
});

test('[B91] without ACLs for an action `permissive` decides; the default is true', () => {
  for (const action of ALL) {
    // Only a rule grants the jobs of others.
    assert.equal(
      createAuthorizer(readAcls({})).approves('ops', action, 'x'),
      !['MANAGE_JOBS', 'READ_JOBS', 'SHARE_ROLE'].includes(action),
    );
    assert.equal(createAuthorizer(readAcls({ permissive: false })).approves('ops', action, 'x'), false);
  }
});

test('[B92] every action has its own ACL, whose rules apply only to it', () => {
  assert.equal(new Set(ALL.map((action) => ACTIONS[action].list)).size, ALL.length);
  assert.equal(ALL.length, 60);
  for (const action of ALL) {
    const { kind } = ACTIONS[action];
    const what = kind === 'path' ? '/metrics/snapshot' : '7';
    const objects = kind === 'any' ? ANYTHING : some(what);
    const others = kind === 'any' ? NOTHING : ANYTHING;
    const allowing = createAuthorizer(readAcls(aclsOf(action, [{ principals: some('ops'), objects }], false)));
    const decided = ALL.filter((asked) => asked === action || INSTEAD[asked] === action);
    assert.deepEqual(
      ALL.filter((asked) => allowing.approves('ops', asked, what)),
      decided,
    );
    assert.equal(allowing.approves('dev', action, what), false);
    assert.equal(allowing.approves(null, action, what), false);
    const forbidding = createAuthorizer(
      readAcls(
        aclsOf(
          action,
          [
            { principals: some('ops'), objects },
            { principals: NOTHING, objects: others },
          ],
          true,
        ),
      ),
    );
    assert.equal(forbidding.approves('ops', action, what), true, action);
    assert.equal(forbidding.approves('dev', action, what), false, action);
    assert.equal(forbidding.approves(null, action, what), false, action);
  }
});

test('[B92] a/% matches roles at any depth below a, but not a itself', () => {
  const roles = ALL.filter((action) => ACTIONS[action].kind === 'role');
  assert.equal(roles.length, 18);
  for (const action of roles) {
    const rules = [{ principals: some('ops'), objects: some('eng/%') }];
    const { approves } = createAuthorizer(readAcls(aclsOf(action, rules, false)));
    const seen = ['eng', 'eng/a', 'eng/a/b', 'engine', 'other'].filter((role) => approves('ops', action, role));
    assert.deepEqual(seen, ['eng/a', 'eng/a/b'], action);
  }
});

test('[B92] an executor authenticated by a token is authorized only for containers below its own', () => {
  const { approves } = createAuthorizer(readAcls({}));
  const executor = { claims: { fid: 'f', eid: 'e', cid: 'c1' } };
  for (const action of ALL) {
    const isOwn = /NESTED|ATTACH_CONTAINER_OUTPUT|RUN_COMMAND/.test(action);
    assert.equal(approves(executor, action, 'root', 'c1'), isOwn, action);
    assert.equal(approves(executor, action, 'root', 'c2'), false, action);
    assert.equal(approves(executor, action, 'root'), false, action);
    assert.equal(approves({ claims: {} }, action, 'root', 'c1'), false, action);
  }
});

test('commands of operators follow the rules for tasks, unless they have rules of their own', () => {
  const onlyJobs = (objects: string, value: string): object[] => [
    { principals: { values: ['jobs'] }, [objects]: { values: [value] } },
    { principals: { type: 'ANY' }, [objects]: { type: 'NONE' } },
  ];
  const tasks = { run_tasks: onlyJobs('users', 'nobody'), register_frameworks: onlyJobs('roles', 'batch') };
  const own = [{ principals: { values: ['ops'] }, roles: { type: 'ANY' } }];
  const requests: readonly (readonly [Action, string])[] = [
    ['LAUNCH_NESTED_CONTAINER_AS_USER', 'nobody'],
    ['LAUNCH_NESTED_CONTAINER_SESSION_AS_USER', 'nobody'],
    ['LAUNCH_NESTED_CONTAINER_SESSION_AS_USER', 'root'],
    ['RUN_COMMAND', 'batch'],
    ['RUN_COMMAND', 'web'],
  ];
  const allowed = (acls: object, principal: string): boolean[] => {
    const { approves } = createAuthorizer(readAcls(acls));
    return requests.map(([action, what]) => approves(principal, action, what));
  };
  assert.deepEqual(allowed(tasks, 'jobs'), [true, true, false, true, false]);
  assert.deepEqual(allowed(tasks, 'ops'), [false, false, false, false, false]);
  assert.deepEqual(allowed({ ...tasks, run_commands: own }, 'ops'), [false, false, false, true, true]);
});

const RUN = { principals: { values: ['a'] }, users: { values: ['root'] } };
const BAD: readonly [what: string, acls: unknown, message: RegExp][] = [
  ['not an object', [], /acls \[\]: it is not a JSON object/],
  ['a misspelled ACL', { run_task: [RUN] }, /acls "run_task": unknown ACL; did you mean run_tasks\?/],
  ['permissive as text', { permissive: 'no' }, /acls\.permissive "no": it is neither true nor false/],
  ['one rule without a list', { run_tasks: RUN }, /acls\.run_tasks .*: it is not a list/],
  ['a rule without principals', { run_tasks: [{ users: { type: 'ANY' } }] }, /run_tasks\[0\]\.principals .*missing/],
  ['a rule without objects', { run_tasks: [{ principals: { type: 'ANY' } }] }, /run_tasks\[0\]\.users .*missing/],
  ['objects of another ACL', { run_tasks: [{ ...RUN, roles: {} }] }, /\[0\] "roles": .*use principals and users/],
  ['an unknown type', { run_tasks: [RUN, { ...RUN, users: { type: 'ALL' } }] }, /run_tasks\[1\]\.users\.type "ALL"/],
  ['a name without a list', { run_tasks: [{ ...RUN, users: { values: 'root' } }] }, /values "root": .*list of strings/],
  ['an empty entity', { run_tasks: [{ ...RUN, principals: {} }] }, /principals \{\}: it is empty/],
  ['a misspelled field', { run_tasks: [{ ...RUN, users: { value: ['x'] } }] }, /users "value": unknown field/],
  [
    'objects of an action without objects',
    { view_flags: [{ principals: { type: 'ANY' }, flags: { values: ['port'] } }] },
    /view_flags\[0\]\.flags .*does not support named objects; write \{"type": "ANY"\}/,
  ],
  [
    'an unsupported path',
    { get_endpoints: [{ principals: { type: 'ANY' }, paths: { values: ['/state'] } }] },
    /Path: '\/state' is not an authorizable path/,
  ],
];

for (const [what, acls, message] of BAD) {
  test(`[B91] invalid ACLs are rejected with a reason and a hint: ${what}`, () => {
    assert.throws(
      () => readAcls(acls),
      (error) => {
        assert.ok(error instanceof MeteError);
        assert.equal(error.code, 'INVALID_ARGUMENT');
        assert.match(error.message, message);
        return true;
      },
    );
  });
}

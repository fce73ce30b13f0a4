/**
 * Rejections of operations, quotas and weights over HTTP, with the full text of Mesos, for frameworks and operators.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ask, INFO, type Json, JSON_LINE, master, TestAgent, TestFramework } from './fixtures.js';
import { operate } from './operator-fixtures.js';

const scalar = (name: string, value: number, more: Json = {}): Json => ({
  name,
  type: 'SCALAR',
  scalar: { value },
  ...more,
});
const reserved = (role: string, principal?: string): Json => ({
  reservations: [{ type: 'DYNAMIC', role, ...(principal === undefined ? {} : { principal }) }],
});
const MINE = reserved('ads', 'p');
const volume = (more: Json = {}, ofDisk: Json = {}): Json => {
  const disk = { persistence: { id: 'v', principal: 'p' }, volume: { mode: 'RW', container_path: 'data' }, ...ofDisk };
  return scalar('disk', 64, { ...MINE, disk, ...more });
};
const SHOWN = 'disk(allocated: ads)(reservations: [(DYNAMIC,ads,p)])[v:data]';
const MOUNT = { source: { type: 'MOUNT', mount: { root: '/m' } } };
const ATTEMPT = 'A reserve operation was attempted';

/** Operations of a framework with role `ads` and principal `p`, and the text without `; on agent …`. */
const OPERATIONS: readonly (readonly [type: string, body: Json, text: string])[] = [
  ['RESERVE', { resources: [scalar('cpus', 1)] }, 'Resource cpus(allocated: ads):1 is not dynamically reserved'],
  [
    'RESERVE',
    { resources: [scalar('cpus', 1, reserved('ads'))] },
    `${ATTEMPT} by principal 'p', but there is a reserved resource in the request with no principal set`,
  ],
  [
    'RESERVE',
    { resources: [scalar('cpus', 1, reserved('ads', 'q'))] },
    `${ATTEMPT} by authenticated principal 'p', which does not match a reserved resource in the request with ` +
      "principal 'q'",
  ],
  [
    'RESERVE',
    { resources: [scalar('cpus', 1, reserved('web', 'p'))] },
    `${ATTEMPT} for a resource with role 'web', but the resource was allocated to role 'ads'`,
  ],
  [
    'UNRESERVE',
    { resources: [volume()] },
    `A dynamically reserved persistent volume ${SHOWN}:64 cannot be unreserved directly. Please destroy the ` +
      'persistent volume first then unreserve the resource',
  ],
  [
    'CREATE',
    { volumes: [scalar('cpus', 1, MINE)] },
    'Not a persistent volume: Resource cpus(allocated: ads)(reservations: [(DYNAMIC,ads,p)]):1 does not have DiskInfo',
  ],
  [
    'CREATE',
    { volumes: [volume({ shared: {} })] },
    `Create volume operation for '${SHOWN}<SHARED>:64' has been attempted by framework 'FRAMEWORK' with no ` +
      'SHARED_RESOURCES capability',
  ],
  ['DESTROY', { volumes: [volume()] }, 'Persistent volumes not found'],
  [
    'GROW_VOLUME',
    { volume: volume(), addition: scalar('disk', 0, MINE) },
    "The size of 'GrowVolume.addition' field must be greater than zero",
  ],
  [
    'GROW_VOLUME',
    { volume: volume({ shared: {} }), addition: scalar('disk', 8, MINE) },
    'Growing a shared persistent volume is not supported',
  ],
  [
    'SHRINK_VOLUME',
    { volume: volume(), subtract: { value: 64 } },
    "Value of 'ShrinkVolume.subtract' must be smaller than the size of 'ShrinkVolume.volume'",
  ],
  [
    'SHRINK_VOLUME',
    { volume: volume({}, MOUNT), subtract: { value: 1 } },
    'Shrinking a volume on a MOUNT disk is not supported',
  ],
  [
    'CREATE_DISK',
    { source: scalar('disk', 1), target_type: 'MOUNT' },
    "'source' is not managed by a resource provider",
  ],
];

test('[B172] [B176] a rejected operation with an id gets a status with the text of Mesos', async (t) => {
  const { port } = await master(t);
  const able = ['RESOURCE_PROVIDER', 'AGENT_OPERATION_FEEDBACK'];
  const agent = await TestAgent.join(t, port, 'cpus:4;mem:4096;disk:1000', {}, able);
  const framework = await TestFramework.start(t, port, { ...INFO, role: 'ads', principal: 'p' });
  const [offer] = await framework.offers();
  const operations = OPERATIONS.map(([type, body], i) => {
    return { type, id: { value: `o${i}` }, [type.toLowerCase()]: body };
  });
  await framework.accepted('ACCEPT', { offer_ids: [offer!.id], operations });
  const heard: Json[] = [];
  for (const _ of OPERATIONS) heard.push((await framework.body<{ status: Json }>('UPDATE_OPERATION_STATUS')).status);
  const on = `; on agent ${agent.id} at slave(1)@127.0.0.1:5051 (host1)`;
  const expected = OPERATIONS.map(([, , text], i) => {
    const message = `${text.replace('FRAMEWORK', framework.frameworkId)}${on}`;
    return { operation_id: { value: `o${i}` }, state: 'OPERATION_ERROR', message };
  });
  assert.deepEqual(heard, expected);
});

test('[B176] a launch has no id, and operations need offers', async (t) => {
  const { port } = await master(t);
  await TestAgent.join(t, port);
  const framework = await TestFramework.start(t, port);
  const [offer] = await framework.offers();
  const resources = [scalar('cpus', 1)];
  const task = { name: 'n', task_id: { value: 't' }, agent_id: offer!.agent_id, resources, command: { value: 'x' } };
  const launch = { type: 'LAUNCH', id: { value: 'o' }, launch: { task_infos: [task] } };
  await framework.accepted('ACCEPT', { offer_ids: [offer!.id], operations: [launch] });
  const { status } = await framework.body<{ status: Json }>('UPDATE');
  assert.equal(status.message, 'The `id` field cannot be set on LAUNCH operations');
  const reserve = { type: 'RESERVE', id: { value: 'o' }, reserve: { resources } };
  await framework.accepted('ACCEPT', { offer_ids: [{ value: 'gone' }], operations: [reserve] });
  const refused = (await framework.body<{ status: Json }>('UPDATE_OPERATION_STATUS')).status;
  assert.equal(refused.message, 'Operation attempted with invalid offers: Offer gone is no longer valid');
});

const quota = (more: Json): Json => ({ quota_configs: [{ role: 'ads', ...more }] });
const amount = (value: number): Json => ({ cpus: { value } });

/** Operator calls and their texts. */
const CALLS: readonly (readonly [type: string, body: Json, status: number, text: string])[] = [
  [
    'RESERVE_RESOURCES',
    { resources: [scalar('cpus', 1)] },
    400,
    'Invalid RESERVE operation on agent NAME: Resource cpus:1 is not dynamically reserved',
  ],
  [
    'RESERVE_RESOURCES',
    { resources: [scalar('cpus', 1, { ...MINE, allocation_info: { role: 'ads' } })] },
    400,
    `Invalid RESERVE operation on agent NAME: ${ATTEMPT} with an allocated resource, but the operator API only ` +
      'allows reservations to be made to unallocated resources',
  ],
  [
    'UNRESERVE_RESOURCES',
    { resources: [scalar('cpus', 1)] },
    400,
    'Invalid UNRESERVE operation: Resource cpus:1 is not dynamically reserved',
  ],
  [
    'CREATE_VOLUMES',
    { volumes: [scalar('cpus', 1, MINE)] },
    400,
    'Invalid CREATE operation on agent NAME: Not a persistent volume: Resource ' +
      'cpus(reservations: [(DYNAMIC,ads,p)]):1 does not have DiskInfo',
  ],
  ['DESTROY_VOLUMES', { volumes: [volume()] }, 400, 'Invalid DESTROY operation: Persistent volumes not found'],
  [
    'UPDATE_QUOTA',
    { quota_configs: [{}] },
    400,
    'Failed to convert JSON into Call protobuf: Missing required fields: update_quota.quota_configs[0].role',
  ],
  [
    'UPDATE_QUOTA',
    { quota_configs: [{ role: 'a/b' }] },
    400,
    "Updating quota on nested role 'a/b' is not supported yet",
  ],
  [
    'UPDATE_QUOTA',
    quota({ guarantees: amount(2), limits: amount(1) }),
    400,
    "Invalid QuotaConfig: 'QuotaConfig.guarantees' { cpus: 2 } is not contained within the 'QuotaConfig.limits' " +
      '{ cpus: 1 }',
  ],
  [
    'UPDATE_QUOTA',
    quota({ guarantees: amount(9) }),
    400,
    "Invalid QuotaConfig: total quota guarantees 'cpus:9' exceed cluster capacity 'cpus:4; disk:1000; mem:4096' " +
      "(use 'force' flag to bypass this check)",
  ],
  ['REMOVE_QUOTA', { role: 'ads' }, 400, "Failed to remove quota: Role 'ads' has no quota set"],
  [
    'UPDATE_WEIGHTS',
    { weight_infos: [{ role: 'ads', weight: -1 }] },
    400,
    "Failed to validate update weights request JSON for role 'ads': Invalid weight '-1': Weights must be positive",
  ],
  [
    'UPDATE_WEIGHTS',
    { weight_infos: [{ role: 'a b', weight: 1 }] },
    400,
    "Failed to validate update weights request JSON: Invalid role 'a b': Role component 'a b' is invalid because it " +
      'contains backspace or whitespace',
  ],
];

test('[B172] [B176] a rejected operator call gets a response with the text of Mesos', async (t) => {
  const { port } = await master(t);
  const agent = await TestAgent.join(t, port, 'cpus:4;mem:4096;disk:1000');
  const name = `${agent.id} at slave(1)@127.0.0.1:5051 (host1)`;
  for (const [type, body, status, text] of CALLS) {
    const answer = await operate(t, port, type, { agent_id: { value: agent.id }, ...body });
    assert.deepEqual([answer.status, answer.body], [status, text.replace('NAME', name)], type);
  }
  const old = (method: string, path: string, body: Json = {}): ReturnType<typeof ask> => {
    return ask(t, port, method, path, method === 'DELETE' ? [] : [JSON_LINE], JSON.stringify(body));
  };
  const guarantee = [scalar('cpus', 1)];
  assert.equal((await old('POST', '/quota', { role: 'ads', guarantee })).status, 200);
  const twice = await old('POST', '/quota', { role: 'ads', guarantee });
  const failed = 'Failed to validate set quota request: ';
  assert.deepEqual(
    [twice.status, twice.body],
    [400, `${failed}Cannot set quota for role 'ads' which already has quota`],
  );
  const none = await old('DELETE', '/quota/web');
  assert.deepEqual(
    [none.status, none.body],
    [400, "Failed to remove quota for path '/master/quota/web': Role 'web' has no quota set"],
  );
});

/** Stated demand in the v1 API: the labels of REQUEST. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MeteError } from '../../src/base/errors.js';
import type { DemandMessage } from '../../src/protocol/messages/demand.js';
import type { ResourceRequest } from '../../src/protocol/messages/scheduler.js';
import type { AgentId } from '../../src/protocol/schema/schema.js';
import { callFromProtobuf, callToProtobuf } from '../../src/protocol/protobuf/calls.js';
import { callFromV1, callToV1 } from '../../src/protocol/v1/calls.js';
import { demandOfRequests, requestsOfDemand } from '../../src/protocol/v1/demand-requests.js';

const ROLES = new Set(['a', 'b']);
const RACK = { selector: { attributeName: 'rack' }, predicate: { textEquals: { value: 'r1' } } };

const demand: DemandMessage = {
  a: [
    { resources: { cpus: 1.5, ports: 2 }, count: 5, constraints: { groups: [{ attributeConstraints: [RACK] }] } },
    { resources: { mem: 64 }, count: 4, gang: true, near: 'rack', agentId: 'S1' as AgentId, priority: -2 },
    { resources: { mem: 1 }, priority: -2, durationMs: 1500.5 },
  ],
  b: [],
};

test('demand is the same after REQUEST in JSON and protobuf', () => {
  const message = { type: 'REQUEST' as const, requests: requestsOfDemand(demand) };
  const call = { message, frameworkId: 'F' as never };
  const json = callFromV1('scheduler', JSON.parse(JSON.stringify(callToV1('scheduler', call))));
  const protobuf = callFromProtobuf('scheduler', callToProtobuf('scheduler', call));
  for (const { message: read } of [json, protobuf]) {
    assert.equal(read?.type, 'REQUEST');
    assert.deepEqual(demandOfRequests(read.requests, ROLES), demand);
  }
});

test('SUBSCRIBE and REVIVE have no demand in the v1 API', () => {
  const call = { message: { type: 'REVIVE' as const, demand }, frameworkId: 'F' as never };
  assert.deepEqual(callToV1('scheduler', call), { type: 'REVIVE', framework_id: { value: 'F' }, revive: {} });
  const given = { type: 'REVIVE', framework_id: { value: 'F' }, revive: { demand: 1 } };
  assert.deepEqual(callFromV1('scheduler', given).message, { type: 'REVIVE' });
});

test('ranges and sets count by their items; a framework with one role need not name it', () => {
  const ports = {
    name: 'ports',
    type: 'RANGES' as const,
    ranges: [
      { begin: 1, end: 3 },
      { begin: 7, end: 7 },
    ],
  };
  const disks = { name: 'disks', type: 'SET' as const, set: ['x', 'y'] };
  const read = demandOfRequests([{ resources: [ports, disks] }], new Set(['a']));
  assert.deepEqual(read, { a: [{ resources: { ports: 4, disks: 2 } }] });
  assert.deepEqual(demandOfRequests([], ROLES), { a: [], b: [] });
});

test('an invalid request names the field', () => {
  const labels = (...pairs: [string, string][]): ResourceRequest => {
    return { labels: [['role', 'a'] as const, ...pairs].map(([key, value]) => ({ key, value })) };
  };
  const cases: [ResourceRequest, RegExp][] = [
    [{}, /requests\[1\]\.labels undefined: the role is missing/],
    [{ labels: [{ key: 'role', value: 'c' }] }, /labels\.role "c": the framework is not subscribed/],
    [labels(['count', '-1']), /labels\.count "-1": it is not a whole number/],
    [labels(['priority', 'high']), /labels\.priority "high": it is not an integer/],
    [labels(['duration_ms', '5mins']), /labels\.duration_ms "5mins": it is not a number/],
    [labels(['gang', 'yes']), /labels\.gang "yes": it is neither true nor false/],
    [labels(['gnag', 'true']), /labels "gnag": there is no such label/],
    [labels(['count', '1'], ['count', '2']), /labels "count": it is repeated/],
    [labels(['constraints', '{']), /labels\.constraints "\{": it is not JSON/],
    [labels(['constraints', '{"groups": 7}']), /labels\.constraints .*Expecting|labels\.constraints/],
  ];
  for (const [request, wanted] of cases) {
    const read = (): unknown => demandOfRequests([labels(), request], ROLES);
    assert.throws(read, (error) => error instanceof MeteError && wanted.test(error.message), String(wanted));
  }
});

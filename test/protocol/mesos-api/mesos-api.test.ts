/** Our v1 messages against those of Mesos 1.11: numbers, types, accepted values and extensions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OPERATOR_EVENTS, OPERATOR_RESPONSES } from '../../../src/protocol/messages/operator.js';
import * as agent from '../../../src/protocol/protobuf/agent-operator.js';
import { callFromProtobuf, callToProtobuf, ENVELOPES } from '../../../src/protocol/protobuf/calls.js';
import * as master from '../../../src/protocol/protobuf/operator.js';
import { strictOperatorEvent, strictResponse, strictSchedulerEvent } from '../../../src/protocol/protobuf/strict.js';
import { type Node, nodeOf } from '../../../src/protocol/schema/shape.js';
import { callFromV1, printEventV1 } from '../../../src/protocol/v1/calls.js';
import { TABLES } from '../../../src/protocol/v1/forms.js';
import { operatorCallFromV1, printOperatorEventV1, printResponseV1 } from '../../../src/protocol/v1/operator-json.js';
import { differencesOf, linesOf, unknownIn } from './differences.js';

const RECEIVED = {
  'scheduler.Call': ENVELOPES.scheduler.calls.layout,
  'executor.Call': ENVELOPES.executor.calls.layout,
  'master.Call': master.CALLS.layout,
  'agent.Call': agent.CALLS.layout,
};
const SENT = {
  'scheduler.Event': ENVELOPES.scheduler.events.layout,
  'executor.Event': ENVELOPES.executor.events.layout,
  'master.Response': master.RESPONSES.layout,
  'master.Event': master.EVENTS.layout,
  'agent.Response': agent.RESPONSES.layout,
  'agent.ProcessIO': agent.IO.layout,
};

/** The extensions that 0.2.0 sends. This list never grows. */
const RELEASED = [
  'CapabilityInfo.Capability.BPF',
  'CapabilityInfo.Capability.CHECKPOINT_RESTORE',
  'CapabilityInfo.Capability.PERFMON',
  'FrameworkInfo.Capability.Type.DEMAND',
  'FrameworkInfo.Capability.Type.PROMPT_RESPONSES',
  'FrameworkInfo.Capability.Type.UNACKNOWLEDGED_STARTS',
  'FrameworkInfo.runs_jobs',
  'MasterInfo.Capability.Type.QUOTA_V2',
  'Offer.gang',
  'Offer.request',
  'TaskStatus.exit_code',
  'TaskStatus.signal',
  'TaskStatus.taken_port',
  'scheduler.Event.Type.DEMAND_UNMET',
  'scheduler.Event.demand_unmet',
];

/** Later extensions. For each, test/master/shell/v1/strict-api.test.ts shows that no client gets it unasked. */
const WITHHELD = ['FrameworkInfo.user_is_login'];

const isExtra = (line: string): boolean => line.startsWith('extra ');

test('every field and enum value has the number and type that it has in Mesos', () => {
  const found = differencesOf({ ...RECEIVED, ...SENT }).filter((line) => !isExtra(line));
  assert.deepEqual(found, linesOf('differences.txt').sort());
});

test('no new extension can reach a client that has not asked for it', () => {
  const known = [...RELEASED, ...WITHHELD].map((name) => `extra ${name}`);
  assert.deepEqual(differencesOf(SENT).filter(isExtra), known.sort());
});

/** A value with all its fields. Lists of enum values have every value. */
function fullValue(node: Node): unknown {
  switch (node.kind) {
    case 'object':
      return Object.fromEntries(node.fields.map((field) => [field.name, fullValue(field.node)]));
    case 'list':
      return node.item.kind === 'word' ? node.item.words : [fullValue(node.item)];
    case 'map':
      return { key: fullValue(node.value) };
    case 'word':
      return node.words.at(-1);
    default:
      return { text: 'DEMAND', number: 1, integer: 1, flag: true, bytes: new Uint8Array(1) }[node.kind];
  }
}

test('strict events and responses have only what Mesos has', () => {
  const check = (type: string, text: string): void => assert.deepEqual(unknownIn(type, JSON.parse(text)), []);

  for (const [type, { body }] of TABLES.scheduler.events.byOurs) {
    const event = strictSchedulerEvent({ type, ...(fullValue(body) as object) } as never);
    if (type !== 'DEMAND_UNMET') check('scheduler.Event', printEventV1(event));
  }
  for (const [type, { body }] of Object.entries(OPERATOR_EVENTS)) {
    if (body === null) continue;
    check('master.Event', printOperatorEventV1(strictOperatorEvent({ type, body: fullValue(nodeOf(body)) } as never)));
  }
  for (const [type, { body }] of Object.entries(OPERATOR_RESPONSES)) {
    const response = strictResponse(type as never, fullValue(nodeOf(body)));
    check('master.Response', printResponseV1(type as never, response as never));
  }
});

function parse(type: string, body: object): unknown {
  return callFromV1('scheduler', { type, framework_id: { value: 'F' }, [type.toLowerCase()]: body }).message;
}

test('refuse_seconds may be any double, since Mesos clamps it', () => {
  const decline = (filters: object) => ({ type: 'DECLINE', offerIds: [], filters });
  const viaProtobuf = (refuseSeconds: number): unknown => {
    const bytes = callToProtobuf('scheduler', { frameworkId: 'F', message: decline({ refuseSeconds }) } as never);
    return callFromProtobuf('scheduler', bytes).message;
  };

  for (const seconds of [Infinity, -Infinity]) {
    const expected = decline({ refuseSeconds: Math.sign(seconds) * Number.MAX_VALUE });
    assert.deepEqual(parse('DECLINE', { filters: { refuse_seconds: String(seconds) } }), expected);
    assert.deepEqual(viaProtobuf(seconds), expected);
  }
  assert.deepEqual(viaProtobuf(NaN), decline({}));
});

test('the largest uint64 is a valid length', () => {
  const expected = { type: 'READ_FILE', body: { path: 'a', offset: 0, length: Number.MAX_SAFE_INTEGER } };
  const json = { type: 'READ_FILE', read_file: { path: 'a', offset: 0, length: '18446744073709551615' } };
  assert.deepEqual(operatorCallFromV1(json), expected);

  const bytes = Buffer.from(`08082a100a0161100018${'ff'.repeat(9)}01`, 'hex');
  assert.deepEqual(master.operatorCallFromProtobuf(bytes), expected);
});

test('capabilities and operations need no known type in JSON, as in protobuf', () => {
  const unknown = { type: 'UNKNOWN' };
  const accept = parse('ACCEPT', { operations: [{}, { type: 'FLY' }] });
  assert.deepEqual(accept, { type: 'ACCEPT', offerIds: [], operations: [unknown, unknown] });

  const update = parse('UPDATE_FRAMEWORK', { framework_info: { user: '', name: '', capabilities: [{}] } });
  assert.deepEqual(update, {
    type: 'UPDATE_FRAMEWORK',
    frameworkInfo: { user: '', name: '', capabilities: [unknown] },
  });
});

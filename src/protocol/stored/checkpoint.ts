/**
 * The checkpoint of an agent: records, each under a key, encoded as msgpack `[opcode, body]` in the format of frames
 * (codec.ts). They are validated when read, because they may be corrupted or of a newer version.
 *
 * Opcodes are append-only. migrations/checkpoint.ts completes the records of earlier releases.
 */
import { Unpackr } from 'msgpackr';
import type { Type } from 'typebox';
import { MeteError } from '../../base/errors.js';
import { volumeUse } from '../messages/volume-use.js';
import { compileChecks } from '../schema/check-compiler.js';
import { resourceList } from '../messages/common.js';
import { agentOperation, lineage } from '../messages/agent.js';
import { agentInfo, frameworkInfo } from '../messages/framework.js';
import { drainConfig } from '../messages/operator-shapes.js';
import { findFault } from '../schema/refusal.js';
import { message } from '../messages/scheduler.js';
import { bytes, flag, frameworkId, integer, list, number, optional, since, text } from '../schema/schema.js';
import { type Node, nodeOf } from '../schema/shape.js';
import { executorInfo, statusUpdate, taskInfo } from '../messages/task.js';
import { PROTOCOL_VERSION } from '../versions.js';
import { compileWrites, type Write } from '../codec/write-compiler.js';

/** The format version that is written. */
export const CHECKPOINT_FORM = PROTOCOL_VERSION + 1;

const deviceIds = optional(list(text('Id.'), 'The devices that it has.'));

/** The records, with the name of the corresponding file of Mesos. */
export const CHECKPOINTS = {
  FORM: message('FORM', 'Format version of the records.', { form: integer('Number.') }),
  BOOT: message('BOOT', 'Boot of the machine in which this was written (boot_id).', { bootId: text('Id.') }),
  AGENT: message('AGENT', 'Identity of the agent (slave.info).', {
    agentInfo,
    endpoint: text('`host:port` to which its executors connect.'),
  }),
  RESOURCES: message('RESOURCES', 'Dynamic reservations and volumes (resources.info, resources.target).', {
    resources: resourceList,
  }),
  RESOURCES_CHANGE: message('RESOURCES_CHANGE', 'A change of the dynamic reservations and volumes.', {
    removed: resourceList,
    added: resourceList,
  }),
  DRAIN: message('DRAIN', 'How the agent is drained (drain_config).', { config: drainConfig }),
  FRAMEWORK: message('FRAMEWORK', 'A framework that has executors here (framework.info).', { frameworkInfo }),
  EXECUTOR: message('EXECUTOR', 'A run of an executor (executor.info).', {
    frameworkId,
    executorInfo,
    directory: text('Path of its sandbox.'),
    user: optional(text('User that it runs as, if not that of the agent.')),
    generated: flag('Command executor: created by the agent for one command.'),
    sentTask: flag('A task was sent to it.'),
    deviceIds,
    mounts: since(
      11,
      optional(list(text('Role, id, path and mode.'), 'With an image: the persistent volumes in its container.')),
    ),
  }),
  PROCESS: message('PROCESS', 'Process of an executor (forked.pid); stored apart from the other records.', {
    pid: integer('Process id.'),
    startTicks: number('Start time; process ids are reused.'),
  }),
  TASK: message('TASK', 'A task sent to its executor, without data (task.info).', { taskInfo, deviceIds }),
  UPDATE: message('UPDATE', 'An unacknowledged status update (task.updates).', { update: statusUpdate }),
  ACKNOWLEDGEMENT: message('ACKNOWLEDGEMENT', 'The framework has acknowledged a status update (task.updates).', {
    uuid: bytes('Of the status.'),
  }),
  OPERATION: message('OPERATION', 'An operation whose status is not acknowledged.', { operation: agentOperation }),
  LINEAGE: message('LINEAGE', 'The tokens of the work directory; stored apart from the other records.', {
    lineage,
    isAccepted: flag('A master has accepted the latest token.'),
    isCopied: since(11, optional(flag('Set by the reader: the record was written in another directory.'))),
  }),
  CLUSTER: since(
    11,
    message('CLUSTER', 'The cluster in which the agent has last registered.', { clusterId: text('Id.') }),
  ),
  VOLUME_USE: since(11, message('VOLUME_USE', 'What has last used the volume of a job.', { use: volumeUse })),
} as const;

export type CheckpointType = keyof typeof CHECKPOINTS;
export type CheckpointOf<K extends CheckpointType> = Type.Static<(typeof CHECKPOINTS)[K]>;
export type CheckpointRecord = { [K in CheckpointType]: CheckpointOf<K> }[CheckpointType];

const OPCODES = {
  FORM: 1,
  BOOT: 2,
  AGENT: 3,
  RESOURCES: 4,
  DRAIN: 5,
  FRAMEWORK: 6,
  EXECUTOR: 7,
  PROCESS: 8,
  TASK: 9,
  UPDATE: 10,
  ACKNOWLEDGEMENT: 11,
  OPERATION: 12,
  RESOURCES_CHANGE: 13,
  LINEAGE: 14,
  CLUSTER: 15,
  VOLUME_USE: 16,
} as const satisfies Record<CheckpointType, number>;

const TYPES = Object.keys(CHECKPOINTS) as CheckpointType[];
const TYPE_OF = new Map<unknown, CheckpointType>(TYPES.map((type) => [OPCODES[type], type]));
const NODES = TYPES.map((type) => nodeOf(CHECKPOINTS[type]));
const CHECKS = new Map(compileChecks(NODES).map((check, i) => [TYPES[i]!, check]));
const { writer, writes } = compileWrites(NODES.map(withoutType));
const WRITES = Object.fromEntries(TYPES.map((type, i) => [type, writes[i]])) as Readonly<Record<CheckpointType, Write>>;

const unpackr = new Unpackr({ useRecords: true, mapsAsObjects: true, copyBuffers: true, structuredClone: false });

function withoutType(node: Node): Node {
  return node.kind === 'object' ? { ...node, fields: node.fields.filter(({ name }) => name !== 'type') } : node;
}

/** Encodes a record, which must match its schema; the caller owns the bytes. */
export function encodeCheckpoint(record: CheckpointRecord): Uint8Array {
  writer.begin();
  writer.list(2);
  writer.number(OPCODES[record.type]);
  WRITES[record.type](writer, record);
  return writer.end();
}

/** Decodes a record. Throws MeteError INVALID_MESSAGE, or UNKNOWN_MESSAGE for an unknown record type. */
export function decodeCheckpoint(data: Uint8Array): CheckpointRecord {
  let content: unknown;
  try {
    content = unpackr.unpack(data.constructor === Uint8Array ? data : new Uint8Array(data));
  } catch (cause) {
    throw damaged(data, 'it is not valid msgpack', cause);
  }
  if (!Array.isArray(content) || content.length !== 2) throw damaged(data, 'it is not an opcode with a body');
  const [opcode, body] = content as [unknown, unknown];
  const type = TYPE_OF.get(opcode);
  if (type === undefined) {
    const hint = 'use the version of mete that wrote it, or a newer one';
    throw new MeteError('UNKNOWN_MESSAGE', { field: 'opcode', value: opcode, reason: 'unknown record type', hint });
  }
  if (typeof body !== 'object' || body === null) throw damaged(data, `the body of ${type} is not an object`);
  const record = { ...body, type };
  if (CHECKS.get(type)!(record)) return record as CheckpointRecord;
  const fault = findFault(nodeOf(CHECKPOINTS[type]), record, type);
  throw damaged(data, fault === null ? `it is not a valid ${type}` : `${fault.field}: ${fault.reason}`);
}

function damaged(data: Uint8Array, reason: string, cause?: unknown): MeteError {
  const detail = { field: 'record', value: `${data.length} bytes`, reason, hint: 'check the disk for errors', cause };
  return new MeteError('INVALID_MESSAGE', detail);
}

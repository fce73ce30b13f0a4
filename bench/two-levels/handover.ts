/**
 * The compact form of messages between front and core. A task takes its id, with a status also uuid and time: 20 to 50
 * bytes. Only the fields that the simulated peers use are covered; other messages are handed over as frames.
 */
import { decodeFrame, encodeFrame } from '../../src/protocol/codec/codec.js';
import { addColumns, type Columns, type WithColumns } from '../../src/protocol/codec/columns.js';
import type { Resource } from '../../src/protocol/messages/common.js';
import type { Message, MessageOf, MessageType } from '../../src/protocol/messages/messages.js';
import type { OfferMessage } from '../../src/protocol/messages/offer.js';
import type { TaskInfo, TaskStatus } from '../../src/protocol/messages/task.js';
import type { FrameworkId, OfferId, TaskId } from '../../src/protocol/schema/schema.js';
import type { BatchReader, BatchWriter } from './batch.js';

interface Form<M> {
  write(w: BatchWriter, message: M): void;
  read(r: BatchReader): M;
}

const FORMS: { readonly [K in MessageType]?: Form<MessageOf<K>> } = {
  OFFERS: {
    write(w, { offers }) {
      w.integer(offers.length);
      for (const offer of offers) writeOffer(w, offer);
    },
    read: (r) => ({ type: 'OFFERS', offers: listOf(r, readOffer) }),
  },
  ACCEPT: {
    write(w, { offerIds, operations }) {
      const { taskInfos } = operations![0]!.launch!;
      w.id(offerIds[0]!);
      writeTask(w, taskInfos[0]!);
      w.integer(taskInfos.length - 1);
      for (let i = 1; i < taskInfos.length; i++) w.id(taskInfos[i]!.taskId);
    },
    read(r) {
      const offerIds = [r.id<OfferId>()];
      const taskInfos = [readTask(r)];
      const { name, agentId, resources, command } = taskInfos[0] as Required<TaskInfo>;
      for (let left = r.integer(); left > 0; left--) {
        taskInfos.push({ name, taskId: r.id(), agentId, resources, command });
      }
      return { type: 'ACCEPT', offerIds, operations: [{ type: 'LAUNCH', launch: { taskInfos } }] };
    },
  },
  RUN_TASK: {
    write(w, { frameworkInfo, task }) {
      w.recurring(frameworkInfo);
      writeTask(w, task);
    },
    read: (r) => ({ type: 'RUN_TASK', frameworkInfo: r.recurring(), task: readTask(r), launchExecutor: true }),
  },
  STATUS_UPDATE: {
    write(w, { update }) {
      w.recurring(update.frameworkId);
      writeStatus(w, update.status);
    },
    read(r) {
      const [frameworkId, status] = [r.recurring<FrameworkId>(), readStatus(r)];
      const { timestamp, agentId, uuid } = status as Required<TaskStatus>;
      const update = { frameworkId, status, timestamp, agentId, uuid };
      return { type: 'STATUS_UPDATE', update };
    },
  },
  UPDATE: {
    write: (w, { status }) => writeStatus(w, status),
    read: (r) => ({ type: 'UPDATE', status: readStatus(r) }),
  },
  ACKNOWLEDGE: {
    write: (w, { agentId, taskId, uuid }) => writeAcknowledgement(w, agentId, taskId, uuid),
    read: (r) => ({ type: 'ACKNOWLEDGE', agentId: r.recurring(), taskId: r.id(), uuid: r.bytes() }),
  },
  STATUS_UPDATE_ACKNOWLEDGEMENT: {
    write: (w, { frameworkId, taskId, uuid }) => writeAcknowledgement(w, frameworkId, taskId, uuid),
    read(r) {
      return { type: 'STATUS_UPDATE_ACKNOWLEDGEMENT', frameworkId: r.recurring(), taskId: r.id(), uuid: r.bytes() };
    },
  },
};

const AS_FRAME: Form<Message> = {
  write: (w, message) => w.bytes(encodeFrame([message])),
  read: (r) => decodeFrame(r.bytes())[0]!,
};

const TYPES = Object.keys(FORMS);
const BY_NUMBER = [AS_FRAME, ...(Object.values(FORMS) as Form<Message>[])];

/** The head of a message has the number of its form, the number of further rows, and these flags. */
const HAS_UUIDS = 1 << 16;
const HAS_TIMES = 1 << 17;

export function writeMessage(w: BatchWriter, message: WithColumns<Message>): void {
  const { more } = message;
  const number = TYPES.indexOf(message.type) + 1;
  const flags = (more?.uuids === undefined ? 0 : HAS_UUIDS) | (more?.timestamps === undefined ? 0 : HAS_TIMES);
  w.integer(number | ((more?.taskIds.length ?? 0) << 8) | flags);
  BY_NUMBER[number]!.write(w, message);
  if (more === undefined) return;
  for (const id of more.taskIds) w.id(id);
  if (more.uuids !== undefined) w.bytes(more.uuids);
  for (const timestamp of more.timestamps ?? []) w.double(timestamp);
}

export function readMessage(r: BatchReader): WithColumns<Message> {
  const head = r.integer();
  const message = BY_NUMBER[head & 0xff]!.read(r);
  const rows = (head >> 8) & 0xff;
  if (rows === 0) return message;
  const more: Columns = { taskIds: listOf(r, () => r.id<TaskId>(), rows) };
  if (head & HAS_UUIDS) more.uuids = r.bytes();
  if (head & HAS_TIMES) more.timestamps = listOf(r, () => r.double(), rows);
  return addColumns(message, more);
}

function listOf<T>(r: BatchReader, read: (r: BatchReader) => T, length = r.integer()): T[] {
  const list = new Array<T>(length);
  for (let i = 0; i < length; i++) list[i] = read(r);
  return list;
}

function writeTask(w: BatchWriter, { name, taskId, agentId, resources, command }: TaskInfo): void {
  w.recurring(name);
  w.id(taskId);
  w.recurring(agentId);
  w.recurring(resources);
  w.recurring(command);
}

function readTask(r: BatchReader): TaskInfo {
  return {
    name: r.recurring(),
    taskId: r.id(),
    agentId: r.recurring(),
    resources: r.recurring<Resource[]>(),
    command: r.recurring<NonNullable<TaskInfo['command']>>(),
  };
}

function writeStatus(w: BatchWriter, { taskId, state, agentId, timestamp, uuid }: TaskStatus): void {
  w.id(taskId);
  w.recurring(state);
  w.recurring(agentId);
  w.double(timestamp!);
  w.bytes(uuid!);
}

function readStatus(r: BatchReader): TaskStatus {
  return {
    taskId: r.id(),
    state: r.recurring(),
    source: 'SOURCE_EXECUTOR',
    agentId: r.recurring<NonNullable<TaskStatus['agentId']>>(),
    timestamp: r.double(),
    uuid: r.bytes(),
  };
}

function writeAcknowledgement(w: BatchWriter, receiver: string, taskId: TaskId, uuid: Uint8Array): void {
  w.recurring(receiver);
  w.id(taskId);
  w.bytes(uuid);
}

function writeOffer(w: BatchWriter, offer: OfferMessage): void {
  w.id(offer.id);
  const { frameworkId, agentId, hostname, url, attributes } = offer;
  for (const value of [frameworkId, agentId, hostname, url, attributes]) w.recurring(value);
  w.recurring(offer.allocationInfo!.role);
  w.integer(offer.resources.length);
  for (const { name, scalar, ranges = [] } of offer.resources) {
    w.recurring(name);
    w.double(scalar ?? NaN);
    if (scalar !== undefined) continue;
    w.integer(ranges.length);
    for (const { begin, end } of ranges) for (const port of [begin, end]) w.integer(port);
  }
}

function readOffer(r: BatchReader): OfferMessage {
  const offer: OfferMessage = {
    id: r.id(),
    frameworkId: r.recurring(),
    agentId: r.recurring(),
    hostname: r.recurring(),
    url: r.recurring<NonNullable<OfferMessage['url']>>(),
    attributes: r.recurring<NonNullable<OfferMessage['attributes']>>(),
    allocationInfo: { role: r.recurring<string>() },
    resources: [],
  };
  const allocationInfo = offer.allocationInfo!;
  offer.resources = listOf(r, (): Resource => {
    const [name, scalar] = [r.recurring<string>(), r.double()];
    if (!Number.isNaN(scalar)) return { name, type: 'SCALAR', scalar, allocationInfo };
    const ranges = listOf(r, () => ({ begin: r.integer(), end: r.integer() }));
    return { name, type: 'RANGES', ranges, allocationInfo };
  });
  return offer;
}

/**
 * Generates docs/reference/protocol.md from the schemas: every message with its opcode, direction, fields with types,
 * units and v1 JSON format, and the corresponding message of Mesos.
 */
import * as agent from '../../src/protocol/messages/agent.js';
import * as authentication from '../../src/protocol/messages/authentication.js';
import * as common from '../../src/protocol/messages/common.js';
import * as container from '../../src/protocol/messages/container.js';
import * as executor from '../../src/protocol/messages/executor.js';
import * as demand from '../../src/protocol/messages/demand.js';
import * as framework from '../../src/protocol/messages/framework.js';
import { AGENT_HANDLERS, type Handler, MASTER_HANDLERS, STANDS_FOR } from './mesos-names.js';
import { MESSAGES, type MessageType, OPCODES } from '../../src/protocol/messages/messages.js';
import * as offer from '../../src/protocol/messages/offer.js';
import { COLUMNS_OPCODE, MAX_ROWS } from '../../src/protocol/codec/columns.js';
import { FRAME_LIMITS } from '../../src/protocol/codec/codec.js';
import { MAX_REPEATED_BYTES, MAX_REPEATED_FRAME_BYTES, MAX_REPEATED_TEXT } from '../../src/protocol/codec/repeats.js';
import * as scheduler from '../../src/protocol/messages/scheduler.js';
import { LIMITS, OLDEST_VERSION } from '../../src/protocol/schema/schema.js';
import { MAP_ENTRIES, type Node, nodeOf, sinceOf } from '../../src/protocol/schema/shape.js';
import { VERSION_HEADER } from '../../src/platform/transport/transport.js';
import * as task from '../../src/protocol/messages/task.js';
import { snakeCase } from '../../src/protocol/v1/fields.js';
import { PROTOCOL_VERSION } from '../../src/protocol/versions.js';

/** Messages by sender and receiver. */
export const DIRECTIONS: readonly { readonly title: string; readonly messages: object }[] = [
  { title: 'Framework to master', messages: scheduler.SCHEDULER_CALLS },
  { title: 'Master to framework', messages: scheduler.SCHEDULER_EVENTS },
  { title: 'Agent to master', messages: agent.AGENT_CALLS },
  { title: 'Master to agent', messages: agent.AGENT_EVENTS },
  { title: 'Executor to agent', messages: executor.EXECUTOR_CALLS },
  { title: 'Agent to executor', messages: executor.EXECUTOR_EVENTS },
  { title: 'Authentication, client to server', messages: authentication.AUTHENTICATION_CALLS },
  { title: 'Authentication, server to client', messages: authentication.AUTHENTICATION_EVENTS },
];

/** Named objects and enumerations: the exported schemas. */
function namedNodes(): Map<Node, string> {
  const found = new Map<Node, string>();
  for (const module of [common, framework, demand, offer, task, container]) {
    for (const [name, value] of Object.entries(module) as [string, { properties?: object; enum?: string[] }][]) {
      if (value.properties === undefined && !Array.isArray(value.enum)) continue;
      const node = nodeOf(value);
      if (!found.has(node)) found.set(node, `${name[0]!.toUpperCase()}${name.slice(1)}`);
    }
  }
  return found;
}

const names = namedNodes();

/** The whole page. */
export function protocolDocument(): string {
  const shared = [...names].sort((a, b) => (a[1] < b[1] ? -1 : 1));
  return [
    INTRODUCTION,
    ...DIRECTIONS.map(({ title, messages }) => directionTable(title, Object.keys(messages) as MessageType[])),
    '## The messages in full\n',
    ...DIRECTIONS.flatMap(({ title, messages }) =>
      (Object.keys(messages) as MessageType[]).map((type) => messageSection(type, title)),
    ),
    '## Shared types\n',
    ...shared.map(([node, name]) => `### ${name}\n\n${node.description}\n\n${contents(node)}`),
    '## The handlers of Mesos\n',
    'The message handlers of Mesos 1.1 and the corresponding messages of mete.\n',
    handlerTable('Master', MASTER_HANDLERS),
    handlerTable('Agent', AGENT_HANDLERS),
  ].join('\n');
}

function directionTable(title: string, types: readonly MessageType[]): string {
  const rows = types.map((type) => {
    const link = `[${type}](#${type.toLowerCase()})`;
    return `| ${OPCODES[type]} | ${link} | ${cell(nodeOf(MESSAGES[type]).description)} | ${STANDS_FOR[type]} |`;
  });
  return `## ${title}\n\n| Opcode | Message | Meaning | In Mesos |\n| --- | --- | --- | --- |\n${rows.join('\n')}\n`;
}

function messageSection(type: MessageType, direction: string): string {
  const node = nodeOf(MESSAGES[type]);
  const since = sinceText(sinceOf(MESSAGES[type]));
  const facts = `${direction}, opcode ${OPCODES[type]}; ${STANDS_FOR[type]} in Mesos.${since}`;
  const head = `### ${type}\n\n${node.description} ${facts}\n`;
  const table = fieldTable(node);
  return table === '' ? head : `${head}\n${table}`;
}

/** Fields or words of a named node. */
function contents(node: Node): string {
  return node.kind === 'word' ? `${words(node.words)}\n` : fieldTable(node);
}

function words(list: readonly string[]): string {
  return list.map((word) => `\`${word}\``).join(' ');
}

/** The field table of an object; empty if it has only the type. */
function fieldTable(node: Node): string {
  const rows = fieldRows(node, '');
  if (rows.length === 0) return '';
  return `| Field | Type | In v1 JSON | Meaning |\n| --- | --- | --- | --- |\n${rows.join('\n')}\n`;
}

/** One row for each field; the fields of unnamed objects follow, with their path. */
function fieldRows(node: Node, path: string): string[] {
  if (node.kind !== 'object') return [];
  return node.fields
    .filter(({ name }) => path !== '' || name !== 'type' || !isMessage(node))
    .flatMap(({ name, optional, since, node: field }) => {
      const at = `${path}${name}`;
      const mark = optional ? '?' : '';
      const about = cell(meaning(field) + sinceText(since));
      const row = `| \`${at}\`${mark} | ${typeText(field)} | ${v1Text(name, field)} | ${about} |`;
      const { object, suffix } = unnamedObject(field);
      return object === null ? [row] : [row, ...fieldRows(object, `${at}${suffix}.`)];
    });
}

function isMessage(node: Node): boolean {
  return Object.values(MESSAGES).some((schema) => nodeOf(schema) === node);
}

/** The unnamed object in a field, also in a list or map. */
function unnamedObject(node: Node): { object: Node | null; suffix: string } {
  if (node.kind === 'object') return { object: names.has(node) ? null : node, suffix: '' };
  if (node.kind !== 'list' && node.kind !== 'map') return { object: null, suffix: '' };
  const inner = unnamedObject(node.kind === 'list' ? node.item : node.value);
  return { object: inner.object, suffix: `${node.kind === 'list' ? '[]' : '{}'}${inner.suffix}` };
}

function typeText(node: Node): string {
  const name = names.get(node);
  if (name !== undefined) return `[${name}](#${name.toLowerCase()})`;
  switch (node.kind) {
    case 'list':
      return `list of ${typeText(node.item)}`;
    case 'map':
      return `map of ${typeText(node.value)}`;
    case 'word':
      return words(node.words);
    case 'number':
      return node.v1.nanoseconds === true ? 'number, milliseconds' : 'number';
    default:
      return node.kind;
  }
}

/** The protocol version that added an item; empty for the first. */
function sinceText(version: number): string {
  return version <= OLDEST_VERSION ? '' : ` Since version ${version}.`;
}

function meaning(node: Node): string {
  const { default: value } = node.v1;
  return value === undefined ? node.description : `${node.description} Default: ${JSON.stringify(value)}.`;
}

/** Name and format in v1 JSON, if different from ours. */
function v1Text(name: string, node: Node): string {
  if (node.v1.native === true) return '-';
  const key = node.v1.name ?? snakeCase(name);
  const forms = [
    ...(node.v1.presence === true ? ['`{}`'] : []),
    ...(node.v1.base64 === true ? ['base64'] : []),
    ...(node.v1.wrap === undefined ? [] : [`\`{"${node.v1.wrap}": …}\``]),
    ...(node.kind === 'list' && node.item.v1.wrap !== undefined ? [`of \`{"${node.item.v1.wrap}": …}\``] : []),
    ...(node.kind === 'map' && node.value.v1.wrap !== undefined ? [`of \`{"${node.value.v1.wrap}": …}\``] : []),
  ];
  return [`\`${key}\``, ...forms].join(' ');
}

function handlerTable(title: string, handlers: Readonly<Record<string, Handler>>): string {
  const rows = Object.entries(handlers).map(([name, { messages, note = '' }]) => {
    const links = messages.map((type) => `[${type}](#${type.toLowerCase()})`).join(', ');
    return `| ${name} | ${links || '-'} | ${cell(note)} |`;
  });
  return `### ${title}\n\n| Handler | Here | Note |\n| --- | --- | --- |\n${rows.join('\n')}\n`;
}

function cell(text: string): string {
  return text.replaceAll('|', '\\|');
}

const INTRODUCTION = `# The protocol

The messages between masters, agents, frameworks and executors. Generated from the schemas in \`src/protocol\` by
\`npm run protocol\`. Processes connect by WebSocket (path \`/link\`) and exchange binary frames.

## Frames

A frame is one msgpack array \`[opcode, body, opcode, body, …]\`: many messages travel in one frame. A body is the
message without its type, an object. Objects are written as self-describing records (extension \`r\`, 0x72, as msgpackr
has it): the first object of a kind brings the list of its field names and a number, those after it in the same frame
only the number and the values. The bytes 0x40 to 0x7f are such numbers, so integers from 64 to 127 are written as
uint 8. Frames share no state. Plain msgpack maps are accepted too, so any msgpack library can encode frames.

**Repeated values.** A sender may write the byte 0xc1 in place of a field of a record: it stands for the value
of that field in the record with the same number that ended last before this one began. Texts of up to
${MAX_REPEATED_TEXT} characters, numbers, and objects, lists and maps of up to ${MAX_REPEATED_BYTES} bytes can be
repeated. In full, the repeated values of a frame take at most ${MAX_REPEATED_FRAME_BYTES} bytes; a text or number
counts as ${MAX_REPEATED_TEXT}. So a hundred status updates of one agent take a third of the space.

**Columns.** The opcode ${COLUMNS_OPCODE} may follow a STATUS_UPDATE, UPDATE, ACKNOWLEDGE,
STATUS_UPDATE_ACKNOWLEDGEMENT or RUN_TASK. Its body stands for up to ${MAX_ROWS} more messages that equal the one
before, except for the task id, uuid and timestamp. It has the list \`taskIds\`; for statuses and acknowledgements
\`uuids\`, 16 bytes for each; and for statuses the list \`timestamps\`. Those of a RUN_TASK may also differ
in the task's name and in the value of its variable \`METE_INDEX\`: the lists \`names\` and \`indices\` have these texts.
Each of these messages counts as a repeated value.

| Limit | |
| --- | --- |
| text | ${LIMITS.textLength} characters |
| name in a map | ${LIMITS.keyLength} characters |
| entries of a map | ${MAP_ENTRIES} |
| list | ${LIMITS.listLength} items |
| bytes | ${LIMITS.byteLength} |
| values in a frame | ${FRAME_LIMITS.values} |
| definitions of records in a frame | ${FRAME_LIMITS.definitions} |
| frame | what the transport allows |

The receiver validates every message: types and limits. It rejects an invalid message with \`INVALID_MESSAGE\`, the
path of the field, the value and a hint, and an unknown opcode with \`UNKNOWN_MESSAGE\`. It ignores unknown fields.
Opcodes are never changed or reused.

## Versions

This is version ${PROTOCOL_VERSION} of the protocol. Both sides announce their version in the header
\`${VERSION_HEADER}\` of the WebSocket handshake; a peer that sends none, or one below ${OLDEST_VERSION}, is refused with the
status 426. A sender leaves out fields and messages that came after the version of its peer (*Since version N*).

Types: *text*; *number*, a finite double; *integer*, exact up to 2^53; *flag*, true or false; *bytes*; words are texts
of a fixed list. A field with a question mark may be absent; null is not a value. Names end in their unit: \`Ms\` is
milliseconds (since 1970 for points in time), \`Seconds\` is seconds. Amounts of resources are in units: cores, MB of
memory and disk.

In the JSON of Mesos' v1 API the fields of a call or event stand in an object named as its type. The column *In v1 JSON*
has the name of the field there, and its format if that differs.
`;

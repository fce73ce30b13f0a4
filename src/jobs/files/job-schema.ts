/** The JSON Schema of job files, for editors. It has the types of the fields, and the rules of schema-rules.ts. */
import { jobSpec } from '../../protocol/messages/job.js';
import { type Node, nodeOf } from '../../protocol/schema/shape.js';
import { CHRONOS_FIELDS } from './chronos.js';
import { ISO_SCHEDULE } from './iso-schedule.js';
import { MARATHON_FIELDS } from './marathon.js';
import { DEFINITIONS, FILE_RULE, hasAny, JOB_RULES } from './schema-rules.js';

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly [keyword: string]: unknown;
}

/** A number or a boolean stands for its text. */
const TEXT = ['string', 'number', 'boolean'];
const TYPES = { text: TEXT, bytes: 'string', number: 'number', integer: 'integer', flag: 'boolean' } as const;

const LOCAL_PATH = {
  type: 'string',
  minLength: 1,
  description: 'A local file or directory, relative to the job file.',
};

/** Jobs of Marathon and Chronos are recognized as `apply` does; their fields are not described. */
const FOREIGN_JOB = {
  type: 'object',
  anyOf: [
    { ...hasAny(...MARATHON_FIELDS), not: hasAny('name') },
    hasAny(...CHRONOS_FIELDS),
    { required: ['schedule'], properties: { schedule: { type: 'string', pattern: ISO_SCHEDULE.source } } },
  ],
};

function schemaOf(node: Node): Schema {
  const { description } = node;
  if (node.kind === 'word') return { description, enum: node.words };
  if (node.kind === 'list') return { description, type: 'array', items: schemaOf(node.item) };
  if (node.kind === 'map') return { description, type: 'object', additionalProperties: schemaOf(node.value) };
  if (node.kind !== 'object') return { description, type: TYPES[node.kind] };
  return {
    description,
    type: 'object',
    properties: Object.fromEntries(node.fields.map((field) => [field.name, schemaOf(field.node)])),
    required: node.fields.filter((field) => !field.optional).map(({ name }) => name),
    additionalProperties: false,
  };
}

export function jobFileSchema(): object {
  const spec = schemaOf(nodeOf(jobSpec));
  const file = schemaOf(nodeOf(jobSpec.properties.files.items));
  const { name, executable, extract } = file.properties ?? {};
  const local = { ...file, properties: { path: LOCAL_PATH, name, executable, extract }, required: ['path'] };
  const files = {
    ...spec.properties?.['files'],
    items: { anyOf: [LOCAL_PATH, local, { ...file, allOf: [FILE_RULE] }] },
  };
  const job = { anyOf: [{ $ref: '#/definitions/job' }, { $ref: '#/definitions/foreignJob' }] };
  const properties = { $schema: { type: 'string' }, ...spec.properties, files };
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'Job file of mete',
    anyOf: [job, { type: 'array', items: job }],
    definitions: { job: { ...spec, properties, allOf: JOB_RULES }, foreignJob: FOREIGN_JOB, ...DEFINITIONS },
  };
}

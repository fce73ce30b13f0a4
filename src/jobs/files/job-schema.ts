/** The JSON Schema of job files, for editors. It has the types of the fields; `checkJob` knows further rules. */
import { jobSpec } from '../../protocol/messages/job.js';
import { type Node, nodeOf } from '../../protocol/schema/shape.js';

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly [keyword: string]: unknown;
}

const TYPES = { text: 'string', bytes: 'string', number: 'number', integer: 'integer', flag: 'boolean' } as const;

const LOCAL_PATH = { type: 'string', description: 'A local file or directory, relative to the job file.' };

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
  const files = { ...spec.properties?.['files'], items: { anyOf: [LOCAL_PATH, local, file] } };
  const job = { $ref: '#/definitions/job' };
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'Job file of mete',
    anyOf: [job, { type: 'array', items: job }],
    definitions: { job: { ...spec, properties: { $schema: { type: 'string' }, ...spec.properties, files } } },
  };
}

/** Arguments and results of two builds as text. It goes by the shape of values, since each build has its own classes. */
import type { Client } from '../../../src/allocator/model.js';
import type { Resources } from '../../../src/resources/resources.js';
import { exact } from '../../allocator/model/state-text.js';

/** Lists whose order the allocator does not define. */
const UNORDERED = new Set(['held', 'filters', 'frameworks', 'pendingAgents']);

/** The fields of a request's record that the reference keeps elsewhere. Snapshots have them in both builds. */
const MOVED_TO_REQUESTS = new Set(['needs', 'launched', 'surplus', 'doubt', 'spare']);

export function isResources(value: unknown): value is Resources {
  return typeof value === 'object' && value !== null && 'lots' in value && 'minus' in value;
}

function isClient(value: object): value is Client {
  return 'framework' in value && 'node' in value;
}

/** The identity of a lot leaves out how its volume is mounted, and by which principal. */
function resourcesText(resources: Resources): string {
  const disks = resources.lots.flatMap(({ descriptor }) => (descriptor.disk?.volume ? [descriptor.disk] : []));
  return `R\`${exact(resources)}\`${disks.length === 0 ? '' : textOf(disks)}`;
}

function entriesText(entries: readonly (readonly [unknown, unknown])[]): string {
  const texts = entries.map(([key, value]) => {
    if (!Array.isArray(value) || !UNORDERED.has(String(key))) return `${String(key)}: ${textOf(value)}`;
    return `${String(key)}: [${value.map(textOf).sort().join(', ')}]`;
  });
  return `{${texts.sort().join(', ')}}`;
}

/** One line. Equal texts mean equal values. */
export function textOf(value: unknown): string {
  if (typeof value === 'string') return `'${value}'`;
  if (typeof value !== 'object' || value === null) return String(value);
  if (isResources(value)) return resourcesText(value);
  if (value instanceof Map) return `Map${entriesText([...value])}`;
  if (value instanceof Set) return `Set${textOf([...(value as Set<unknown>)].sort())}`;
  if (Symbol.iterator in value) return `[${[...(value as Iterable<unknown>)].map(textOf).join(', ')}]`;
  if (isClient(value)) return `client('${value.framework.id}', '${value.role.name}')`;
  if ('toText' in value) return (value as { toText(): string }).toText();

  const fields = Object.entries(value).filter(([, field]) => field !== undefined && typeof field !== 'function');
  return entriesText('excludes' in value ? fields.filter(([name]) => !MOVED_TO_REQUESTS.has(name)) : fields);
}

/** A line for each field of an object and each item of its lists, so that a difference is short. */
export function linesOf(label: string, value: object): string[] {
  return Object.entries(value).flatMap(([key, field]: [string, unknown]) => {
    if (!Array.isArray(field)) return `${label}.${key}: ${textOf(field)}`;

    const lines = field.map((item) => `${label}.${key}[]: ${textOf(item)}`);
    return UNORDERED.has(key) ? lines.sort() : lines;
  });
}

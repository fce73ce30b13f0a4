/** Reads the fields of an object in a job file of another scheduler, and names those that mete's jobs do not have. */
import { closestName } from '../../base/closest-name.js';
import { invalid } from '../../base/errors.js';
import { isObject, ownValue } from '../../base/fields.js';
import type { JobFile } from '../../protocol/messages/task-spec.js';

/** What is not carried over. With `unsupported`, the job would work differently; `ignored` only tunes or describes. */
export interface Remark {
  readonly kind: 'ignored' | 'unsupported';
  /** The path of the field in the file. */
  readonly field: string;
  readonly reason: string;
}

/** What to say about a field unless it has its `usual` value; `output`: nothing, since the scheduler adds it itself. */
export type Rule = 'output' | readonly [kind: Remark['kind'], reason: string, usual?: unknown];
export type Rules = Readonly<Record<string, Rule>>;

function isEmpty(value: unknown): boolean {
  return value === '' || value === false || (typeof value === 'object' && Object.keys(value ?? {}).length === 0);
}

export function withoutUndefined<T extends object>(object: T): { [K in keyof T]: Exclude<T[K], undefined> } {
  const entries = Object.entries(object).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as { [K in keyof T]: Exclude<T[K], undefined> };
}

/** Undefined for an empty list or object. */
export function unlessEmpty<T extends object>(value: T): T | undefined {
  return isEmpty(value) ? undefined : value;
}

/** Getters return undefined for absent fields and null, and throw MeteError INVALID_ARGUMENT for other types. */
export class Fields {
  private readonly values: Readonly<Record<string, unknown>>;
  private readonly known = new Set<string>();

  constructor(
    value: unknown,
    private readonly path: string,
    private readonly remarks: Remark[],
  ) {
    if (!isObject(value)) throw invalid(path || 'job', value, 'it is not an object', 'write {…}');
    this.values = value;
  }

  pathOf(name: string): string {
    return this.path === '' ? name : `${this.path}.${name}`;
  }

  names(): string[] {
    return Object.keys(this.values);
  }

  any(name: string): unknown {
    this.known.add(name);
    return ownValue(this.values, name) ?? undefined;
  }

  /** Undefined also if it is empty. */
  text(name: string): string | undefined {
    const value = this.any(name);
    if (value === undefined || typeof value === 'string') return value === '' ? undefined : value;
    throw invalid(this.pathOf(name), value, 'it is not a string', 'put it in quotes');
  }

  /** Chronos' own examples have numbers in quotes. */
  number(name: string): number | undefined {
    const value = this.any(name);
    if (value === undefined || typeof value === 'number') return value;
    if (typeof value === 'string' && /^\d+(?:\.\d+)?$/.test(value)) return Number(value);
    throw invalid(this.pathOf(name), value, 'it is not a number', 'write a number such as 0.5');
  }

  flag(name: string): boolean | undefined {
    const value = this.any(name);
    if (value === undefined || typeof value === 'boolean') return value;
    if (value === 'true' || value === 'false') return value === 'true';
    throw invalid(this.pathOf(name), value, 'it is neither true nor false', 'write true or false');
  }

  list(name: string): readonly unknown[] {
    const value = this.any(name) ?? [];
    if (Array.isArray(value)) return value;
    throw invalid(this.pathOf(name), value, 'it is not a list', 'write […]');
  }

  texts(name: string): string[] {
    return this.list(name).map((item, i) => {
      if (typeof item === 'string') return item;
      throw invalid(`${this.pathOf(name)}[${i}]`, item, 'it is not a string', 'put it in quotes');
    });
  }

  object(name: string): Fields {
    return new Fields(this.any(name) ?? {}, this.pathOf(name), this.remarks);
  }

  objects(name: string): Fields[] {
    return this.list(name).map((item, i) => new Fields(item, `${this.pathOf(name)}[${i}]`, this.remarks));
  }

  remark(kind: Remark['kind'], name: string, reason: string): void {
    this.remarks.push({ kind, field: this.pathOf(name), reason });
  }

  /** Remarks on the fields that were not read. */
  finish(rules: Rules = {}): void {
    for (const [name, value] of Object.entries(this.values)) {
      if (this.known.has(name)) continue;
      const rule = ownValue(rules, name);
      if (rule === undefined) {
        const like = closestName(name, [...this.known, ...Object.keys(rules)]);
        this.remark('unsupported', name, `unknown field${like === null ? '' : `; did you mean ${like}?`}`);
      } else if (rule !== 'output' && !isEmpty(value) && value !== rule[2]) this.remark(rule[0], name, rule[1]);
    }
  }
}

/** `/prod/web.v2` is `prod-web-v2`. */
export function jobNameOf(id: string): string {
  return id.replace(/^\/+|\/+$/g, '').replace(/[/. ]+/g, '-');
}

/** A file of Mesos' fetcher, which names it after the end of its path and does not extract an executable one. */
export function fetchedFile(url: string, extract: boolean, executable = false, name?: string): JobFile {
  const last = url
    .replace(/[?#].*/s, '')
    .split('/')
    .at(-1)!;
  const how = executable ? { executable } : extract ? { extract } : {};
  return { name: name ?? last, url: url.replace(/^file:\/\/(?=\/)/, ''), ...how };
}

/** `fetch` and `uris`. The responses of both schedulers have the same files in both. */
export function filesIn(job: Fields, nameFields: readonly string[]): JobFile[] {
  const fetched = job.objects('fetch').map((item) => {
    const name = nameFields.map((field) => item.text(field)).find((text) => text !== undefined);
    const file = fetchedFile(item.text('uri') ?? '', item.flag('extract') ?? true, item.flag('executable'), name);
    item.finish({ cache: ['ignored', 'files are fetched for each task'] });
    return file;
  });
  const urls = new Set(fetched.map(({ url }) => url));
  return [
    ...fetched,
    ...job
      .texts('uris')
      .map((uri) => fetchedFile(uri, true))
      .filter(({ url }) => !urls.has(url)),
  ];
}

/** Both schedulers set it to the hostname of the agent. */
export const HOST_ASSIGNMENT = 'HOST=$METE_HOST';

/** Sets variables before a command line. Their values are known only when the task starts. */
export function withVariables(command: string, assignments: readonly string[]): string {
  return assignments.length === 0 ? command : `export ${assignments.join(' ')}; ${command}`;
}

/** The same for a program and its arguments. */
export function argsWithVariables(args: readonly string[], assignments: readonly string[]): string[] {
  return ['sh', '-c', withVariables('exec "$@"', assignments), 'sh', ...args];
}

/** An amount as Scala prints it; scripts cut off its `.0`. */
export function amountText(amount: number): string {
  return Number.isInteger(amount) ? amount.toFixed(1) : String(amount);
}

/** The only value that a regular expression matches; null if there may be others. Dots count as themselves. */
function literalOf(pattern: string): string | null {
  return /^(?:[\w.-]|\\[.-])+$/.test(pattern) ? pattern.replaceAll('\\', '') : null;
}

/**
 * `constraints`, as `[["rack", "EQUALS", "r1"]]`. `equals`: the operators that compare with a value. `isTaken`: the
 * caller handles this constraint.
 */
export function constraintsIn(
  fields: Fields,
  equals: readonly string[],
  isTaken: (words: readonly string[]) => boolean = () => false,
): Record<string, string> | undefined {
  const found = new Map<string, string>();
  fields.list('constraints').forEach((item, i) => {
    const parts: readonly unknown[] = Array.isArray(item) ? item : [item];
    const words = parts.map((word) => (typeof word === 'string' ? word : JSON.stringify(word)));
    if (isTaken(words)) return;
    const [given, operator, text] = words;
    const name = given === '@hostname' ? 'hostname' : (given ?? '');
    const isLike = operator === 'LIKE' && text !== undefined;
    const value = isLike ? literalOf(text) : equals.includes(operator ?? '') ? (text ?? null) : null;
    if (value !== null && !name.startsWith('@') && (found.get(name) ?? value) === value) found.set(name, value);
    else fields.remark('unsupported', `constraints[${i}]`, `${words.join(' ')}: an attribute can only equal one value`);
  });
  return unlessEmpty(Object.fromEntries(found));
}

/** The image of a container. Agents ask the registry only for `latest`, so another forced tag would stay outdated. */
export function imageIn(container: Fields): string | undefined {
  const image = container.text('image');
  const hasOtherTag = /^[^@]*:(?!latest$)[^/@]+$/.test(image ?? '');
  if (container.flag('forcePullImage') === true && hasOtherTag) {
    container.remark('unsupported', 'forcePullImage', 'only the tag latest is pulled anew; give each image a new tag');
  }
  return image;
}

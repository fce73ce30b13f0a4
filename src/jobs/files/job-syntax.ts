/** Parses the text of a job file, JSON or YAML 1.2, and finds the line and column of a field for errors. */
import {
  type Alias,
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  type Node as YamlNode,
  type Pair,
  type Scalar,
  visit,
  YAMLParseError,
} from 'yaml';
import { MeteError } from '../../base/errors.js';
import { isObject } from '../../base/fields.js';
import { orElse } from '../../base/or-else.js';
import { checkJsonLimits, MAX_VALUES } from '../../base/parse-limits.js';
import { printableCell } from '../../base/printable.js';
import { MIB } from '../../base/size.js';
import { parseYamlDocuments } from '../../platform/settings/yaml-text.js';
import type { Node as Shape } from '../../protocol/schema/shape.js';

/** The YAML parser needs seconds and hundreds of MB beyond this. */
const MAX_YAML_BYTES = 4 * MIB;
/** Bounds what aliases expand to, in characters; a value counts as at least `VALUE_SIZE`. */
const MAX_EXPANDED = 32 * MIB;
const VALUE_SIZE = 16;
const MAX_DEPTH = 100;

const QUOTE = 'check the indentation, and put text with special characters such as * @ : # in quotes';
const QUOTE_ALL = 'put the whole value in quotes';
const COMMENT = /[ \t]+(#[^\r\n]*)/y;
/** Fields for a shell; `cmd` is that of Marathon. */
const COMMAND_FIELDS = ['command', 'script', 'cmd'];
const TWICE = 'remove one of the two';

export interface ParsedFile {
  /** Several YAML documents are one list. */
  readonly value: unknown;
  /** `FILE:LINE:COLUMN` of a field such as `[1].files[0].name`, or of the nearest one around it. */
  readonly placeOf: (field: string) => string;
}

interface Source {
  readonly path: string;
  readonly text: string;
}

function placeAt({ path, text }: Source, offset: number): string {
  const lines = text.slice(0, offset).split('\n');
  return printableCell(`${path}:${lines.length}:${[...(lines.at(-1) ?? '')].length + 1}`);
}

function syntaxError(source: Source, offset: number | undefined, reason: string, hint: string): MeteError {
  const value = offset === undefined ? source.path : placeAt(source, offset);
  return new MeteError('INVALID_ARGUMENT', { field: 'file', value, reason: printableCell(reason), hint });
}

function yamlDocumentsOf(source: Source): Document.Parsed[] {
  try {
    return parseYamlDocuments(
      source.text,
      { field: 'file', value: source.path },
      { schema: 'core', rejectsWarnings: true },
    );
  } catch (error) {
    if (!(error instanceof YAMLParseError)) throw error;
    throw syntaxError(source, error.pos[0], `it is not YAML: ${error.message}`, QUOTE);
  }
}

function innerShape(shape: Shape | undefined, key: string): Shape | undefined {
  if (shape?.kind === 'map') return shape.value;
  return shape?.kind === 'object' ? shape.fields.find(({ name }) => name === key)?.node : undefined;
}

/** The number of lines that end with a backslash. */
function continuedLines(text: string): number {
  return text.match(/\\\r?\n/g)?.length ?? 0;
}

/** Whether a command line for the shell ends within quotes. */
function hasOpenQuote(command: string): boolean {
  return /['"]/.test(command.replace(/\\.|'[^']*'|"(?:[^"\\]|\\.)*"/gs, ''));
}

/** Converts YAML to plain values, and remembers where their entries are. */
class YamlReader {
  private readonly offsets = new Map<unknown, Map<string, number>>();
  private readonly targets = new Map<Alias, YamlNode>();
  private size = 0;

  constructor(private readonly source: Source) {}

  /** The jobs of all documents; one job alone is not in a list. */
  read(job: Shape | undefined): unknown {
    const tops = yamlDocumentsOf(this.source)
      .map((document) => this.checked(document))
      .filter((top) => top !== null);
    const [first] = tops;
    if (first === undefined) throw syntaxError(this.source, undefined, 'it is empty', 'describe a job in it');
    if (tops.length === 1 && !isSeq(first)) return this.valueOf(first, job, 0);
    return this.listOf(
      tops.flatMap((top) => (isSeq(top) ? top.items : [top])),
      job,
      0,
    );
  }

  offsetOf(root: unknown, field: string): number {
    let value = root;
    let offset = 0;
    for (const [, index, quoted, name] of field.matchAll(/\[(\d+)\]|\[("(?:[^"\\]|\\.)*")\]|([^.[ ]+)/g)) {
      const key = index ?? name ?? (JSON.parse(quoted ?? '') as string);
      const inner = this.offsets.get(value)?.get(key);
      if (inner === undefined) break;
      offset = inner;
      value = (value as Record<string, unknown>)[key];
    }
    return offset;
  }

  private fail(node: unknown, reason: string, hint: string): never {
    throw syntaxError(this.source, isNode(node) ? node.range?.[0] : undefined, reason, hint);
  }

  /** The content of a document; null if it has none. */
  private checked(document: Document.Parsed): YamlNode | null {
    const anchors = new Map<string, YamlNode>();
    visit(document, {
      Node: (_key, node) => {
        this.checkMarks(node);
        if (node.anchor !== undefined) anchors.set(node.anchor, node);
        if (!isAlias(node)) return;
        this.targets.set(node, anchors.get(node.source) ?? this.fail(node, `*${node.source} is not an alias`, QUOTE));
      },
    });
    const { contents } = document;
    return isScalar(contents) && contents.value === null ? null : contents;
  }

  /** YAML drops a tag or an anchor from the beginning of a value, as in `! grep` or `&>log`. */
  private checkMarks(node: YamlNode): void {
    if (node.tag === '!') this.fail(node, 'YAML would drop the ! before it', QUOTE_ALL);
    if (isScalar(node) && node.anchor !== undefined && !/^[\p{L}\d_.-]+$/u.test(node.anchor)) {
      this.fail(node, `YAML would drop &${node.anchor} before it`, QUOTE_ALL);
    }
  }

  private checkCommandField(name: string, given: unknown): void {
    const resolved = (node: unknown): unknown => (isAlias(node) ? this.targets.get(node) : node);
    const value = resolved(given);
    if (isScalar(value) && COMMAND_FIELDS.includes(name)) this.checkCommand(value, false);
    if (!isSeq(value) || name !== 'args') return;
    for (const item of value.items.map(resolved)) if (isScalar(item)) this.checkCommand(item, true);
  }

  /** Refuses a command, or an argument of one, that YAML would cut or change. */
  private checkCommand(node: Scalar, isArgument: boolean): void {
    const [start = 0, end = 0] = node.range ?? [];
    const { text } = this.source;

    const joinsLines = node.type === 'PLAIN' || node.type === 'QUOTE_SINGLE' || node.type === 'BLOCK_FOLDED';
    if (joinsLines && continuedLines(node.source ?? '') < continuedLines(text.slice(start, end))) {
      this.fail(
        node,
        'YAML would drop the line break after a backslash',
        'begin the value with |, or remove the backslash',
      );
    }

    // A shell, too, ignores a comment outside of quotes.
    COMMENT.lastIndex = end;
    const comment = node.type === 'PLAIN' ? COMMENT.exec(text)?.[1] : undefined;
    if (comment === undefined) return;
    if (hasOpenQuote(node.source ?? '') || (isArgument && /^#[^\s#]/.test(comment))) {
      this.fail(node, `YAML would drop ${comment} as a comment`, QUOTE_ALL);
    }
  }

  private valueOf(given: unknown, shape: Shape | undefined, depth: number): unknown {
    const node = isAlias(given) ? this.targets.get(given) : given;
    this.size += VALUE_SIZE + (isScalar(node) ? (node.source?.length ?? 0) : 0);
    if (depth > MAX_DEPTH) this.fail(given, `more than ${MAX_DEPTH} values are nested`, 'check the aliases');
    if (this.size > MAX_EXPANDED) this.fail(given, `it expands to over ${MAX_EXPANDED / MIB} MiB`, 'split the file');
    if (isSeq(node)) return this.listOf(node.items, shape?.kind === 'list' ? shape.item : undefined, depth);
    // The fields of Marathon have other types.
    if (isMap(node)) return this.objectOf(node.items, depth <= 1 && node.has('id') ? undefined : shape, depth);
    if (!isScalar(node) || node.value === null) return null;
    // Where a text is expected, `1.10` and `true` are texts, as they are written.
    return shape?.kind === 'text' && typeof node.value !== 'string' ? node.source : node.value;
  }

  private listOf(nodes: readonly unknown[], shape: Shape | undefined, depth: number): unknown[] {
    const list = nodes.map((node) => this.valueOf(node, shape, depth + 1));
    this.offsets.set(list, new Map(nodes.map((node, i) => [String(i), isNode(node) ? (node.range?.[0] ?? 0) : 0])));
    return list;
  }

  /** `<<` adds the fields of other objects; own fields and those of earlier objects take precedence. */
  private objectOf(pairs: readonly Pair[], shape: Shape | undefined, depth: number): object {
    const entries = new Map<string, unknown>();
    const offsets = new Map<string, number>();
    const own = new Set<string>();
    for (const { key, value } of pairs) {
      if (!isScalar(key)) this.fail(key, 'a key is not a text', QUOTE);
      const name = key.source ?? '';
      if (own.has(name)) this.fail(key, `the key ${name} is repeated`, TWICE);
      own.add(name);
      this.size += name.length;
      if (name !== '<<') {
        if (shape?.kind !== 'map') this.checkCommandField(name, value);
        entries.set(name, this.valueOf(value, innerShape(shape, name), depth + 1));
        offsets.set(name, key.range?.[0] ?? 0);
        continue;
      }
      for (const node of isSeq(value) ? value.items : [value]) {
        const merged = this.valueOf(node, shape, depth + 1);
        if (!isObject(merged)) this.fail(key, '<< merges only objects', 'give an alias, such as <<: *defaults');
        for (const [inner, offset] of this.offsets.get(merged) ?? []) {
          if (entries.has(inner)) continue;
          entries.set(inner, merged[inner]);
          offsets.set(inner, offset);
        }
      }
    }
    const object = Object.fromEntries(entries);
    this.offsets.set(object, offsets);
    return object;
  }
}

/** `JSON.parse` would take the last of two equal keys. REQUIRES: the text is JSON. */
function rejectRepeatedKeys(source: Source): void {
  const objects: Set<string>[] = [];
  let start = 0;
  let end = 0;
  let isInText = false;
  for (const { 0: token, index } of source.text.matchAll(/\\.|["{}:]/g)) {
    if (token === '"') {
      isInText = !isInText;
      if (isInText) start = index;
      else end = index + 1;
    }
    if (isInText) continue;
    if (token === '{') objects.push(new Set());
    if (token === '}') objects.pop();
    if (token !== ':') continue;
    const key = JSON.parse(source.text.slice(start, end)) as string;
    if (objects.at(-1)?.has(key) === true) throw syntaxError(source, start, `the key ${key} is repeated`, TWICE);
    objects.at(-1)?.add(key);
  }
}

/** Where a text stops being JSON. V8 names the position only in some messages; a beginning of JSON has none before. */
function offsetOfFault(text: string): number {
  const isBeginning = (length: number): boolean => {
    try {
      JSON.parse(text.slice(0, length));
      return true;
    } catch (error) {
      const { message } = error as Error;
      return message.startsWith('Unexpected end') || Number(/ at position (\d+)/.exec(message)?.[1]) >= length;
    }
  };
  let low = 0;
  let high = text.length + 1;
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (isBeginning(middle)) low = middle;
    else high = middle;
  }
  return low;
}

/** Replaces the numbers and booleans where a text is expected. `written` has the texts of all numbers. */
function withTexts(value: unknown, written: unknown, shape: Shape | undefined): unknown {
  if (shape?.kind === 'text') return typeof value === 'number' || typeof value === 'boolean' ? String(written) : value;
  if (shape?.kind === 'list' && Array.isArray(value)) {
    return value.map((item, i) => withTexts(item, (written as unknown[])[i], shape.item));
  }
  if (shape === undefined || !isObject(value)) return value;

  const inner = Object.entries(value).map(([key, item]) => {
    return [key, withTexts(item, (written as Record<string, unknown>)[key], innerShape(shape, key))] as const;
  });
  return Object.fromEntries(inner);
}

/** JSON with a text in place of each number. REQUIRES: the text is JSON. */
function quoteNumbers(text: string): string {
  let isInText = false;
  return text.replace(/\\.|"|-?\d[\d.eE+-]*/g, (token) => {
    if (token === '"') isInText = !isInText;
    return isInText || token === '"' ? token : `"${token}"`;
  });
}

/** As in YAML, a number or boolean stays as written where a text is expected, so one schema describes both. */
function parseJson(source: Source, job: Shape): unknown {
  checkJsonLimits(source.text, MAX_VALUES.jobs, { field: 'file', value: source.path });

  let value: unknown;
  try {
    value = JSON.parse(source.text);
  } catch (error) {
    const fault = (error as Error).message.replace(/(?: in JSON)? at position .*|, (?:\.{3})?".*/s, '');
    const hint = 'correct it; YAML needs a name that ends in .yaml';
    throw syntaxError(source, offsetOfFault(source.text), `it is not JSON: ${fault}`, hint);
  }
  rejectRepeatedKeys(source);

  const written: unknown = JSON.parse(quoteNumbers(source.text));
  // The fields of Marathon have other types.
  const read = (item: unknown, texts: unknown): unknown =>
    isObject(item) && 'id' in item ? item : withTexts(item, texts, job);
  return Array.isArray(value) ? value.map((item, i) => read(item, (written as unknown[])[i])) : read(value, written);
}

/**
 * The name of the file decides its syntax, or else its first character: YAML would misread JSON with comments. `job` is
 * the shape of a job. Throws MeteError: INVALID_ARGUMENT, LIMIT_EXCEEDED.
 */
export function parseJobText(path: string, text: string, job: Shape): ParsedFile {
  const source = { path, text };
  const isSmall = Buffer.byteLength(text) <= MAX_YAML_BYTES;
  const reader = new YamlReader(source);
  if (/\.json$/i.test(path) || (!/\.ya?ml$/i.test(path) && /^\s*[{[]/.test(text))) {
    // JSON is YAML, too, but may exceed its limits.
    const findPlace = (field: string): string => placeAt(source, reader.offsetOf(reader.read(undefined), field));
    const placeOf = (field: string): string =>
      (isSmall ? orElse(() => findPlace(field), null) : null) ?? printableCell(path);
    return { value: parseJson(source, job), placeOf };
  }
  if (!isSmall) throw syntaxError(source, undefined, `it is over ${MAX_YAML_BYTES / MIB} MiB`, 'split it, or use JSON');
  const value = reader.read(job);
  return { value, placeOf: (field) => placeAt(source, reader.offsetOf(value, field)) };
}

/**
 * Encodes the arguments, results and errors of calls, and the pieces and parts of modules, with V8's serializer, that of `structuredClone`. It differs from
 * `structuredClone` in three ways. A Buffer stays one. A view of a part of an ArrayBuffer is sent without the other
 * bytes. Errors keep their fields and the name of their class.
 *
 * V8 drops the fields of errors. So each error is replaced by an empty one, and a list beside the value says how to
 * complete it; V8 preserves the identity of objects.
 */
import { EventEmitter } from 'node:events';
import { types } from 'node:util';
import { Deserializer, Serializer } from 'node:v8';
import { invalid, MeteError } from '../../../base/errors.js';

type Fields = Record<string, unknown>;
type Field = readonly [key: string, value: unknown, isEnumerable: boolean];

interface SentError {
  readonly target: Error;
  /** The names of its class and of those that this extends, below Error. */
  readonly classes: readonly string[];
  readonly fields: readonly Field[];
}

const VIEWS = [
  'Buffer',
  'DataView',
  'Uint8Array',
  'Int8Array',
  'Uint8ClampedArray',
  'Int16Array',
  'Uint16Array',
  'Int32Array',
  'Uint32Array',
  'Float32Array',
  'Float64Array',
  'BigInt64Array',
  'BigUint64Array',
  'Float16Array',
];
const WHOLE = -1;
/** Maximum number of keys in a printed path. */
const PATH_KEYS = 8;
/** A field of an error that cannot be sent. */
const OMITTED = Symbol('omitted');

class ValueWriter extends Serializer {
  /** V8 calls it for views, and for objects of native code. */
  _writeHostObject(view: ArrayBufferView): void {
    const kind = Buffer.isBuffer(view) ? 0 : VIEWS.indexOf(tagOf(view));
    if (kind < 0) throw new Error(`${view.constructor.name} is an object of native code`);
    const isWhole = kind > 0 && view.byteLength === view.buffer.byteLength && !types.isSharedArrayBuffer(view.buffer);
    this.writeUint32(kind);
    this.writeDouble(isWhole ? WHOLE : view.byteLength);
    if (isWhole) this.writeValue(view.buffer);
    else this.writeRawBytes(view as Uint8Array);
  }
}

class ValueReader extends Deserializer {
  /** V8 calls it for what `_writeHostObject` wrote. */
  _readHostObject(): unknown {
    const kind = this.readUint32();
    const bytes = this.readDouble();
    const buffer =
      bytes === WHOLE ? (this.readValue() as ArrayBuffer) : new Uint8Array(this.readRawBytes(bytes)).buffer;
    if (kind === 0) return Buffer.from(buffer);
    return new ((globalThis as Fields)[VIEWS[kind]!] as new (of: ArrayBuffer) => unknown)(buffer);
  }
}

function tagOf(value: object): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

/** In a sandbox, as that of Jest, `instanceof` fails for the errors of Node. A DOMException is not a native error. */
function isError(value: object): value is Error {
  return types.isNativeError(value) || value instanceof Error;
}

/** Whether V8 sends the object completely, and it contains no other values. */
function isLeaf(value: object): boolean {
  if (ArrayBuffer.isView(value) || types.isDate(value) || types.isRegExp(value)) return true;
  return types.isArrayBuffer(value) || types.isBoxedPrimitive(value);
}

/** What a value is, if it cannot be sent or would arrive as an empty object; else null. */
function faultOf(value: unknown): string | null {
  if (typeof value === 'function') return `function ${value.name || '(anonymous)'}`;
  if (typeof value === 'symbol') return String(value);
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return null;
  const prototype = Reflect.getPrototypeOf(value);
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return null;
  if (isLeaf(value) || isError(value) || types.isMap(value) || types.isSet(value)) return null;
  const isOpaque = Object.keys(value).length === 0 && Reflect.ownKeys(prototype).length > 1;
  if (!isOpaque && !types.isPromise(value) && !types.isGeneratorObject(value)) return null;
  return `an instance of ${value.constructor?.name || tagOf(value)}`;
}

/** Finds what cannot be sent, and whether there are errors. */
class Check {
  hasErrors = false;
  private readonly seen = new Set<object>();
  private readonly path: unknown[] = [];

  constructor(private readonly name: string) {}

  visit(value: unknown): void {
    const fault = faultOf(value);
    if (fault !== null) throw unsendable(this.place(), fault);
    if (typeof value !== 'object' || value === null || this.seen.has(value)) return;
    this.seen.add(value);
    if (Array.isArray(value)) value.forEach((item, index) => this.step(index, item));
    else if (isError(value)) this.hasErrors = true;
    else if (types.isMap(value) || types.isSet(value)) {
      for (const [key, item] of value.entries()) {
        this.step('(key)', key);
        this.step(typeof key === 'object' ? '(value)' : key, item);
      }
    } else if (!isLeaf(value)) for (const key of Object.keys(value)) this.step(key, (value as Fields)[key]);
  }

  private step(key: unknown, value: unknown): void {
    if (typeof value !== 'object' && typeof value !== 'function' && typeof value !== 'symbol') return;
    this.path.push(key);
    this.visit(value);
    this.path.pop();
  }

  private place(): string {
    const keys = this.path.slice(0, PATH_KEYS).map(String);
    const path = keys.map((key) => (/^[a-z_$]\w*$/i.test(key) ? `.${key}` : `[${key}]`)).join('');
    return `${this.name}${path}${this.path.length > PATH_KEYS ? '…' : ''}`;
  }
}

function unsendable(field: string, value: string, reason = 'it cannot be sent'): MeteError {
  const hint = 'send data that structuredClone copies, such as plain objects, arrays, strings and Buffers';
  return invalid(field, value, reason, hint);
}

/** Copies a value, with an empty error for each error. */
class Copy {
  readonly errors: SentError[] = [];
  private readonly copies = new Map<object, unknown>();

  /** The fields of errors often refer to sockets and callbacks. They are omitted: the error matters more. */
  of(value: unknown, isInError: boolean): unknown {
    if (isInError && (faultOf(value) !== null || value instanceof EventEmitter)) return OMITTED;
    if (typeof value !== 'object' || value === null || isLeaf(value)) return value;
    if (this.copies.has(value)) return this.copies.get(value);
    if (isError(value)) return this.ofError(value);
    const inner = (item: unknown): unknown => {
      const copy = this.of(item, isInError);
      return copy === OMITTED ? undefined : copy;
    };
    if (types.isMap(value)) {
      const map = this.noted(value, new Map());
      for (const [key, item] of value) map.set(inner(key), inner(item));
      return map;
    }
    if (types.isSet(value)) {
      const set = this.noted(value, new Set());
      for (const item of value) set.add(inner(item));
      return set;
    }
    const copy = this.noted(value, Array.isArray(value) ? new Array<unknown>(value.length) : {});
    for (const [key, item] of Object.entries(value)) {
      const sent = this.of(item, isInError);
      if (sent !== OMITTED) define(copy, [key, sent, true]);
    }
    return copy;
  }

  private noted<T>(value: object, copy: T): T {
    this.copies.set(value, copy);
    return copy;
  }

  private ofError(error: Error): Error {
    const target = this.noted(error, new Error());
    const classes: string[] = [];
    for (let at = Reflect.getPrototypeOf(error); at !== null; at = Reflect.getPrototypeOf(at)) {
      if (Object.hasOwn(at, 'constructor')) classes.push(at.constructor.name);
    }
    // The last four may be inherited, as in a DOMException.
    const keys = new Set([...Object.getOwnPropertyNames(error), 'stack', 'name', 'message', 'code']);
    const fields = [...keys]
      .filter((key) => key in error)
      .map((key): Field => {
        return [key, this.of(error[key as keyof Error], true), Object.prototype.propertyIsEnumerable.call(error, key)];
      });
    this.errors.push({ target, classes: classes.slice(0, -2), fields: fields.filter(([, sent]) => sent !== OMITTED) });
    return target;
  }
}

/** Unlike an assignment, it also creates a field named `__proto__`. */
function define(target: object, [key, value, enumerable]: Field): void {
  Object.defineProperty(target, key, { value, enumerable, writable: true, configurable: true });
}

/** The first byte of values that are written without V8's serializer, whose own first byte is 255. */
const Simple = { UNDEFINED: 0, NUMBER: 1, TEXT: 2 } as const;
const MAX_SIMPLE_LENGTH = 256;

/** Many calls take an id or a path, or return nothing. Creating a serializer would be much of their cost. */
function encodeSimple(value: unknown): Buffer | null {
  if (value === undefined) return Buffer.allocUnsafe(1).fill(Simple.UNDEFINED);
  if (typeof value !== 'number' && (typeof value !== 'string' || value.length > MAX_SIMPLE_LENGTH)) return null;

  const isNumber = typeof value === 'number';
  const bytes = Buffer.allocUnsafe(1 + (isNumber ? 8 : 2 * value.length));
  bytes[0] = isNumber ? Simple.NUMBER : Simple.TEXT;
  if (isNumber) bytes.writeDoubleLE(value, 1);
  else bytes.write(value, 1, 'utf16le');
  return bytes;
}

function decodeSimple({ buffer, byteOffset, length }: Uint8Array): unknown {
  const bytes = Buffer.from(buffer, byteOffset, length);
  if (bytes[0] === Simple.UNDEFINED) return undefined;
  return bytes[0] === Simple.NUMBER ? bytes.readDoubleLE(1) : bytes.toString('utf16le', 1);
}

/** `Piscina.move` wraps a value in an object that has it under this key. */
const MOVED = Symbol.for('Piscina.valueOf');

/** A copy of the value as it is now. Throws MeteError INVALID_ARGUMENT with the path below `name`. */
export function encodeValue(given: unknown, name: string): Buffer {
  const value = typeof given === 'object' && given !== null && MOVED in given ? given[MOVED] : given;
  const simple = encodeSimple(value);
  if (simple !== null) return simple;

  const writer = new ValueWriter() as ValueWriter & { _setTreatArrayBufferViewsAsHostObjects(flag: boolean): void };
  writer._setTreatArrayBufferViewsAsHostObjects(true);
  writer.writeHeader();
  try {
    const check = new Check(name);
    check.visit(value);
    const copy = check.hasErrors ? new Copy() : null;
    writer.writeValue(copy === null ? value : copy.of(value, false));
    writer.writeValue(copy?.errors);
  } catch (error) {
    throw error instanceof MeteError ? error : unsendable(name, typeof value, `it cannot be sent: ${String(error)}`);
  }
  return writer.releaseBuffer();
}

const BUILT_IN = [AggregateError, EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError];

/** A prototype whose constructor has the name of the class, and which extends the same built-in class. */
function prototypeOf(classes: readonly string[]): object {
  const Base = (BUILT_IN.find(({ name }) => classes.includes(name)) ?? Error) as ErrorConstructor;
  const [name = Base.name] = classes;
  if (name === Base.name) return Base.prototype;
  if (name === MeteError.name) return MeteError.prototype;
  return Object.defineProperty(class extends Base {}, 'name', { value: name }).prototype;
}

/** Decodes what `encodeValue` wrote. `mapStack` rewrites the stacks of its errors. */
export function decodeValue(bytes: Uint8Array, mapStack = (stack: string): string => stack): unknown {
  if (bytes[0]! <= Simple.TEXT) return decodeSimple(bytes);

  const reader = new ValueReader(bytes);
  reader.readHeader();
  const value: unknown = reader.readValue();
  for (const { target, classes, fields } of (reader.readValue() as SentError[] | undefined) ?? []) {
    Object.setPrototypeOf(target, prototypeOf(classes));
    for (const field of fields) define(target, field);
    if (typeof target.stack === 'string') target.stack = mapStack(target.stack);
  }
  return value;
}

/**
 * The definition of a module. `split` divides the work, `run` processes one piece in a worker thread on an agent, and
 * `merge` and `finish` combine the results in the framework. A module does not depend on masters, agents or offers: its
 * work is a range of units (bytes, points, items) that the scheduler splits to fit the offers.
 */

/** A value, or a promise of it. */
export type Awaitable<T> = T | { then(done: (value: T) => unknown, failed?: (reason: unknown) => unknown): unknown };

/** Resources of one task, which runs in one thread. */
export interface Needs {
  /** CPUs, with a precision of 0.001. */
  readonly cpus: number;
  /** Memory in MB. */
  readonly memMb: number;
}

export interface InputFile {
  /** Index among the inputs, used by `read`. */
  readonly index: number;
  /** Its absolute path: `originalPath`, or that of the driver's copy if a detached module can open files. */
  readonly path: string;
  /** Its absolute path on the machine of `mete run`. Absent: the driver is older than 0.3.0. */
  readonly originalPath?: string;
  readonly bytes: number;
  /** Modification time in milliseconds since 1970. */
  readonly mtimeMs: number;
  /** The number of the file in its file system: a file that replaces it has another. Absent: unknown. */
  readonly inode?: number;
  /** A hash of its last bytes, which stays if the file is only appended to. Absent: unknown. */
  readonly endHash?: string;
  /** Compression, detected by magic number; absent: none detected. */
  readonly compression?: 'gzip' | 'zstd' | 'bzip2' | 'xz' | 'lz4';
  /** Kind of archive, detected by magic number, also within gzip; absent: none detected. */
  readonly archive?: 'zip' | 'tar' | '7z' | 'rar';
  /** UTF-16, detected by its byte order mark; absent: none detected. */
  readonly encoding?: 'utf-16le' | 'utf-16be';
}

export type OptionValue = string | number | boolean;

/** One option of a module: `--name value` on the command line. */
export type OptionSpec =
  | {
      readonly type: 'integer' | 'number';
      readonly default: number;
      readonly about: string;
      readonly min?: number;
      readonly max?: number;
    }
  | { readonly type: 'text'; readonly default: string; readonly about: string }
  | { readonly type: 'flag'; readonly default: false; readonly about: string };

export type OptionTable = Readonly<Record<string, OptionSpec>>;

/** The option values for a table of options. */
export type OptionsOf<Table extends OptionTable> = {
  readonly [K in keyof Table]: Table[K] extends { readonly type: 'integer' | 'number' }
    ? number
    : Table[K] extends { readonly type: 'flag' }
      ? boolean
      : string;
};

/**
 * Work as a range of units from 0 to `units`. It can be split anywhere, unless `stepUnits` or `boundary` restrict it.
 */
export interface Work<Piece> {
  readonly units: number;
  /** Name of the units in progress and throughput: 'bytes', 'points', 'items'. */
  readonly unit: string;
  /** The piece for the units from `from` (inclusive) to `to` (exclusive): any value that a function can take. */
  piece(from: number, to: number): Piece;
  /** Indices of the inputs that a piece reads; absent: all inputs. */
  inputsOf?(piece: Piece): readonly number[];
  /** Pieces start at multiples of this. Default 1. */
  readonly stepUnits?: number;
  /** Each piece has exactly `stepUnits` units, except the last. */
  readonly exact?: boolean;
  /** Maximum units of a piece, which bounds the memory of a task. */
  readonly maxUnits?: number;
  /** Moves the end of the piece from `from` to `to`; absent: pieces can end anywhere. */
  boundary?(from: number, to: number): number;
  /** True: `read` decompresses inputs in gzip and zstd. False: it returns their raw bytes. */
  readonly decompress?: boolean;
  /** True: `read` converts inputs in UTF-16 to UTF-8. */
  readonly utf8?: boolean;
  /** Estimated units per second of one thread. It sizes the first pieces; later ones use the measured speed. */
  readonly unitsPerSecond?: number;
}

/** The context of `run`. */
export interface RunContext<Options> {
  readonly options: Options;
  /**
   * Reads an input from `from` (inclusive) to `to` (exclusive, limited to its size), in lazily read chunks. With
   * `reuse`, which saves a copy, a chunk is valid only until the next one is requested.
   */
  read(input: number, from: number, to: number, options?: { readonly reuse?: boolean }): Iterable<Uint8Array>;
  /** Reports how many units of the piece are done. */
  progress(doneUnits: number): void;
  /** True when the task is being killed and its result is no longer needed. */
  readonly cancelled: boolean;
}

/** The context of `finish`, `format` and `file`. */
export interface FinishInfo<Options> {
  readonly options: Options;
  readonly inputs: readonly InputFile[];
  readonly units: number;
  /** Tasks whose results were merged. */
  readonly tasks: number;
  /** From the first launch to the last result, in seconds. */
  readonly seconds: number;
}

/** The output of `format`: a string, bytes, or a sequence of them. */
export type Printed = string | Uint8Array | Iterable<string | Uint8Array>;

/**
 * A module. `Piece` and `Part` are sent between processes, as the arguments and results of functions are.
 * Parts are merged in order of arrival, which differs between runs.
 */
export interface ModuleDefinition<
  Table extends OptionTable = OptionTable,
  Piece = unknown,
  Part = unknown,
  Sum = Part,
  Result = Sum,
> {
  /** Letters, digits, `-`, `_` and `.`. */
  readonly name: string;
  /** One line for help. */
  readonly about?: string;
  readonly needs: Needs;
  readonly options?: Table;
  /** Whether the module reads files. `--input` is then required. */
  readonly takesInput?: boolean;
  split(inputs: readonly InputFile[], options: OptionsOf<Table>): Work<Piece>;
  run(piece: Piece, context: RunContext<OptionsOf<Table>>): Awaitable<Part>;
  /** The initial sum; absent: the first part. */
  start?(options: OptionsOf<Table>): Sum;
  /** Returns the new sum. It may change the old one in place and return it. */
  merge(sum: Sum, part: Part): Sum;
  /** Computes the result; absent: the sum. `sum` is undefined without parts and `start`. */
  finish?(sum: Sum | undefined, info: FinishInfo<OptionsOf<Table>>): Result;
  /** Formats the result for printing; absent: JSON. */
  format?(result: Result, info: FinishInfo<OptionsOf<Table>>): Printed;
  /** Formats the result for `--out`; absent: as printed. */
  file?(result: Result, info: FinishInfo<OptionsOf<Table>>): Printed;
}

/** A module of any types, as schedulers and executors use it. */
export type AnyModule = ModuleDefinition<OptionTable, unknown, unknown, unknown, unknown>;

/** Returns the module unchanged. It lets TypeScript (and checked JavaScript) infer the types of its parts. */
export function defineModule<const Table extends OptionTable, Piece, Part, Sum = Part, Result = Sum>(
  module: ModuleDefinition<Table, Piece, Part, Sum, Result>,
): ModuleDefinition<Table, Piece, Part, Sum, Result> {
  return module;
}

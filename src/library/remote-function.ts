/**
 * A function of a program as a job: what `cluster.run` sends to agents. An error that the function throws is a result,
 * so that the caller gets it with its type and fields.
 */

/** A thrown error. Its other own fields, such as `code`, are in `fields`. */
export interface ThrownError {
  readonly name: string;
  readonly message: string;
  readonly stack: string;
  readonly fields: Readonly<Record<string, unknown>>;
  readonly cause?: ThrownValue;
}

export type ThrownValue = { readonly error: ThrownError } | { readonly value: unknown };

export type RemoteResult = { readonly value: unknown } | { readonly thrown: ThrownValue };

/** The results of the first calls of a batch, and how long they took. */
export interface RemoteBatch {
  readonly results: readonly RemoteResult[];
  readonly ms: number;
}

/** No further call of a batch starts after this time. */
export const BATCH_MS = 50;

/** What a function can do besides computing its result. */
export interface RemoteContext {
  /** Reports progress: `onProgress` of the caller gets the number. */
  progress(done: number): void;
  /** True when the result is no longer needed. */
  readonly cancelled: boolean;
}

type RemoteFunction = (argument: unknown, context: RemoteContext) => unknown;

const STANDARD: ReadonlySet<string> = new Set(['name', 'message', 'stack', 'cause']);
const MAX_CAUSES = 5;

function plain(value: unknown): boolean {
  return value === null || ['string', 'number', 'boolean', 'bigint', 'undefined'].includes(typeof value);
}

function describe(thrown: unknown, depth = 0): ThrownValue {
  if (!(thrown instanceof Error)) return { value: thrown };
  const { name, message, stack = '', cause } = thrown;
  // Other fields may refer to what cannot be sent, such as sockets.
  const fields = Object.entries(thrown).filter(([key, value]) => !STANDARD.has(key) && plain(value));
  const error = { name, message, stack, fields: Object.fromEntries(fields) };
  if (cause === undefined || depth === MAX_CAUSES) return { error };
  return { error: { ...error, cause: describe(cause, depth + 1) } };
}

/** The name of the tasks of a function. */
export function nameOfFunction({ name }: { readonly name: string }): string {
  return /^[\w.-]{1,60}$/.test(name) ? name : 'function';
}

/** The default export of a bundle. Its piece is a batch of arguments, of which it runs at least one. */
export function remoteFunction(call: RemoteFunction): {
  readonly run: (piece: readonly unknown[], context: RemoteContext) => Promise<RemoteBatch>;
} {
  return {
    async run(piece, context) {
      const startMs = performance.now();
      const results: RemoteResult[] = [];
      for (const argument of piece) {
        try {
          results.push({ value: await call(argument, context) });
        } catch (thrown) {
          results.push({ thrown: describe(thrown) });
          break;
        }
        if (context.cancelled || performance.now() - startMs >= BATCH_MS) break;
      }
      return { results, ms: performance.now() - startMs };
    },
  };
}

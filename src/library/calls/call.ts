/** A call of a function, from `run` until it settles. */
import { MeteError } from '../../base/errors.js';
import type { SharedPackages } from '../../framework/modules/shell/package-server.js';
import type { SentFiles } from '../../framework/modules/shell/sent-files.js';
import type { Project } from '../../framework/modules/worker/project-wire.js';
import type { TaskTemplate } from '../../framework/task/core/template.js';
import type { CallOptions } from './cluster-types.js';
import type { FunctionCode } from './functions/function-code.js';
import type { RemoteFunction } from './functions/remote-function.js';

export interface CallCode extends FunctionCode, SharedPackages {
  /** The part of a batch that one call of it fills, by the time and the bytes of its latest calls; at most 1. */
  cost: number;
  /** Absent: functions run in this process. */
  readonly project?: Project;
}

/** What a lease needs. Calls with the same key share leases. */
export interface Shape {
  readonly key: string;
  readonly template: TaskTemplate;
}

/** A function with its checked options. */
export interface CallSpec {
  readonly name: string;
  readonly function: RemoteFunction;
  readonly code: CallCode;
  readonly shape: Shape;
  /** Those of the option `files`. */
  readonly files?: SentFiles;
  /** 0: none. */
  readonly timeoutMs: number;
  readonly retries: number;
  readonly backoffMs: number;
  readonly onProgress: CallOptions['onProgress'];
  readonly onOutput: CallOptions['onOutput'];
}

const HINTS = {
  TIMED_OUT: 'allow more time, or do less in one call',
  LIMIT_EXCEEDED: 'allow more, or do less in one call',
  CRASHED: 'fix the function; the sandbox of its executor has the output',
  IMPORT_FAILED: 'fix the module; agents need the packages that are external or have native code',
  UNSENDABLE_RESULT: 'return data that structuredClone copies, such as plain objects, arrays, strings and Buffers',
  FORBIDDEN: 'check its user and priority',
  UNAVAILABLE: 'see the log of the agent',
};

const NO_BYTES = new Uint8Array();

export class Call {
  isSettled = false;
  /** Orders the waiting calls. */
  ordinal = 0;
  /** Attempts that failed, which `retries` limits. */
  failures = 0;
  /** Attempts that were lost with their agent. */
  losses = 0;
  /** It was running during a crash. It runs again in an executor of its own, where a crash can only be its fault. */
  isSuspect = false;
  /** Takes it out of its queue or its lease, or stops its backoff. */
  withdraw: (() => void) | null = null;
  previous: Call | null = null;
  next: Call | null = null;

  constructor(
    readonly spec: CallSpec,
    public argument: Uint8Array,
    private readonly onSettled: (isFulfilled: boolean, value: unknown) => void,
  ) {}

  /** Only the first time counts. */
  settle(isFulfilled: boolean, value: unknown): void {
    if (this.isSettled) return;
    this.isSettled = true;
    this.argument = NO_BYTES;
    this.withdraw?.();
    this.onSettled(isFulfilled, value);
  }

  errorOf(code: keyof typeof HINTS, reason: string, cause?: unknown): MeteError {
    return new MeteError(code, { field: 'call', value: this.spec.name, reason, hint: HINTS[code], cause });
  }
}

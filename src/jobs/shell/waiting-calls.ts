/** The calls for jobs that are accepted and not stored yet. Their names and sizes count already. */
import type { AppliedJob } from '../../protocol/job-responses.js';

/** `status` is an HTTP status; with an error, `message` is the reason. */
export type JobCallback = (status: number, message: string, applied?: readonly AppliedJob[]) => void;

export interface WaitingCall {
  readonly principal: string | null;
  readonly names: readonly string[];
  /** The size of its descriptions. */
  readonly bytes: number;
  readonly answer: JobCallback;
}

export interface NameInUse {
  readonly name: string;
  readonly call: WaitingCall;
}

export class WaitingCalls {
  private readonly calls = new Map<number, WaitingCall>();
  /** By the name in lower case, the oldest first. No list is empty. */
  private readonly names = new Map<string, readonly NameInUse[]>();
  private readonly principalBytes = new Map<string | null, number>();
  private readonly deferred: (() => void)[] = [];
  private totalBytes = 0;
  private lastNumber = 0;

  get bytes(): number {
    return this.totalBytes;
  }

  bytesOf(principal: string | null): number {
    return this.principalBytes.get(principal) ?? 0;
  }

  /** The uses of a name in any case, the oldest first. */
  usesOf(name: string): readonly NameInUse[] {
    return this.names.get(name.toLowerCase()) ?? [];
  }

  /** Returns the number of the call. */
  add(call: WaitingCall): number {
    for (const name of call.names) this.names.set(name.toLowerCase(), [...this.usesOf(name), { name, call }]);
    this.count(call, 1);
    this.calls.set(++this.lastNumber, call);
    return this.lastNumber;
  }

  take(number: number): WaitingCall | undefined {
    const call = this.calls.get(number);
    if (call === undefined) return undefined;

    for (const name of call.names) {
      const others = this.usesOf(name).filter((use) => use.call !== call);
      if (others.length === 0) this.names.delete(name.toLowerCase());
      else this.names.set(name.toLowerCase(), others);
    }
    this.count(call, -1);
    this.calls.delete(number);
    for (const retry of this.deferred.splice(0)) retry();
    return call;
  }

  /** Calls `retry` when the next call is taken. REQUIRES: a call waits. */
  defer(retry: () => void): void {
    this.deferred.push(retry);
  }

  takeAll(): WaitingCall[] {
    return [...this.calls.keys()].map((number) => this.take(number)!);
  }

  private count({ principal, bytes }: WaitingCall, sign: 1 | -1): void {
    this.totalBytes += sign * bytes;
    this.principalBytes.set(principal, this.bytesOf(principal) + sign * bytes);
  }
}

/**
 * Memory limit for all responses that must be complete before their first byte is sent: each may be as large as the
 * state of the cluster. The oldest response is always accepted; newer ones that exceed the limit are rejected.
 */
import { MeteError } from '../../base/errors.js';
import { MIB } from '../../base/size.js';

/** The memory of one response. */
export class ResponseShare {
  bytes = 0;

  constructor(private readonly budget: ResponseBudget) {}

  /** Passes on chunks and counts their size. Throws MeteError (OVERLOADED) above the limit. */
  *keep<T extends { readonly length: number }>(pieces: Iterable<T>): Generator<T> {
    for (const piece of pieces) {
      this.budget.grow(this, piece.length);
      yield piece;
    }
  }

  /** The response was sent or cancelled. */
  release(): void {
    this.budget.release(this);
  }
}

export class ResponseBudget {
  /** Oldest first. */
  private readonly shares = new Set<ResponseShare>();
  /** Memory of all responses. */
  bytes = 0;

  constructor(private readonly maxBytes: number) {}

  /** Adds a response; the caller must release it. Throws MeteError (OVERLOADED) if the limit is reached. */
  share(): ResponseShare {
    if (this.bytes >= this.maxBytes) throw this.refusal();
    const share = new ResponseShare(this);
    this.shares.add(share);
    return share;
  }

  grow(share: ResponseShare, bytes: number): void {
    share.bytes += bytes;
    this.bytes += bytes;
    const [oldest] = this.shares;
    if (this.bytes > this.maxBytes && share !== oldest) throw this.refusal();
  }

  release(share: ResponseShare): void {
    if (this.shares.delete(share)) this.bytes -= share.bytes;
  }

  private refusal(): MeteError {
    return new MeteError('OVERLOADED', {
      field: 'response',
      value: `${this.shares.size} pending`,
      reason: `pending large responses exceed the memory limit of ${this.maxBytes} bytes`,
      hint: 'retry later',
    });
  }
}

/** The limit applies to the whole process. */
export const RESPONSES = new ResponseBudget(512 * MIB);

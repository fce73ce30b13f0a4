/**
 * Memory limit for all request bodies that are being read. Each body has its own limit, but thousands of concurrent
 * bodies could exceed the memory of the machine. Above the total limit the largest body is rejected, so that clients
 * with endless bodies do not block others.
 */
import { MeteError } from '../../base/errors.js';
import { MIB } from '../../base/size.js';

/** The memory of one body. */
export interface BodyShare {
  /** Bytes received so far. */
  readonly bytes: number;
  readonly isReleased: boolean;
  /** Counts received bytes. Above the total limit a body is rejected, perhaps this one. */
  grow(bytes: number): void;
  /** The body is complete or cancelled. */
  release(): void;
}

export class BodyBudget {
  private readonly shares = new Set<BodyShare & { refuse(error: MeteError): void }>();
  /** Memory of all bodies. */
  bytes = 0;

  constructor(private readonly maxBytes: number) {}

  hasRoom(bytes: number): boolean {
    return this.bytes + bytes <= this.maxBytes;
  }

  /** Adds a body; `refuse` is called at most once and must release it. */
  share(refuse: (error: MeteError) => void): BodyShare {
    const share = {
      bytes: 0,
      isReleased: false,
      refuse,
      grow: (bytes: number): void => {
        share.bytes += bytes;
        this.bytes += bytes;
        while (this.bytes > this.maxBytes) this.refuseLargest();
      },
      release: (): void => {
        if (!this.shares.delete(share)) return;
        share.isReleased = true;
        this.bytes -= share.bytes;
      },
    };
    this.shares.add(share);
    return share;
  }

  private refuseLargest(): void {
    const [first, ...others] = this.shares;
    let largest = first!;
    for (const share of others) if (share.bytes > largest.bytes) largest = share;
    largest.refuse(
      new MeteError('OVERLOADED', {
        field: 'body',
        value: `${largest.bytes} bytes received`,
        reason: `request bodies exceed the memory limit of ${this.maxBytes} bytes, and this one is the largest`,
        hint: 'retry later, or send less per request',
      }),
    );
  }
}

/** The limit applies to the whole process. */
export const BODIES = new BodyBudget(256 * MIB);

/**
 * Tickets: each permits reading one content of one space. Their key is kept in the store, so they stay valid when
 * another master takes over.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { type ObjectBackend, readWhole } from '../../../platform/storage/objects/object-backend.js';
import type { Grant } from '../../../protocol/file-store.js';

const KEY_OBJECT = 'ticket-key';
const KEY_BYTES = 32;

function sign(key: Uint8Array, space: string, digest: string): string {
  return createHmac('sha256', key).update(`${space} ${digest}`).digest('hex');
}

export class Tickets {
  /** Signs until the stored key is read, so that a launch never waits for the store. */
  private readonly ownKey = randomBytes(KEY_BYTES);
  private storedKey: Uint8Array | null = null;
  private loading: Promise<void> | null = null;

  constructor(private readonly backend: ObjectBackend) {}

  /** Reads the stored key, or stores one. Throws the errors of the backend. */
  load(): Promise<void> {
    this.loading ??= this.readOrCreate().catch((error: unknown) => {
      this.loading = null;
      throw error;
    });
    return this.loading;
  }

  grant(space: string, digest: string): Grant {
    return { space, ticket: sign(this.storedKey ?? this.ownKey, space, digest) };
  }

  async permits({ space, ticket }: Grant, digest: string): Promise<boolean> {
    const given = Buffer.from(ticket);
    const isSignedWith = (key: Uint8Array): boolean => {
      const expected = Buffer.from(sign(key, space, digest));
      return given.length === expected.length && timingSafeEqual(given, expected);
    };
    if (isSignedWith(this.ownKey)) return true;

    await this.load();
    return isSignedWith(this.storedKey!);
  }

  private async readOrCreate(): Promise<void> {
    const stored = await readWhole(this.backend, KEY_OBJECT);
    const key = stored?.length === KEY_BYTES ? stored : this.ownKey;
    if (key !== stored) await this.backend.put(KEY_OBJECT, key);

    this.storedKey = key;
  }
}

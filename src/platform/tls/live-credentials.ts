/** The credentials of a server, which a reload replaces. Connections that a changed secret has opened must end. */
import { setMaxListeners } from 'node:events';
import type { Credentials, KnownSecret } from './password-hash.js';

const textOf = (secret: KnownSecret | undefined): string | undefined =>
  typeof secret === 'object' ? secret.text : secret;

export class LiveCredentials extends Map<string, KnownSecret> {
  /** Counts the changes. */
  generation = 0;
  private readonly controllers = new Map<string, AbortController>();

  replace(next: Credentials): void {
    const principals = new Set([...this.keys(), ...next.keys()]);
    for (const principal of principals) {
      const secret = next.get(principal);
      if (textOf(secret) === textOf(this.get(principal))) continue;

      if (secret === undefined) this.delete(principal);
      else this.set(principal, secret);
      this.generation++;
      this.controllers.get(principal)?.abort();
      this.controllers.delete(principal);
    }
  }

  /** Aborted when the current secret of a principal is changed or removed. */
  signalOf(principal: string): AbortSignal {
    const controller = this.controllers.get(principal) ?? new AbortController();
    this.controllers.set(principal, controller);
    setMaxListeners(0, controller.signal);
    return controller.signal;
  }
}

/** As `signalOf`; null for credentials that never change. */
export function secretChangeOf(credentials: Credentials, principal: string): AbortSignal | null {
  return credentials instanceof LiveCredentials ? credentials.signalOf(principal) : null;
}

export function generationOf(credentials: Credentials | undefined): number {
  return credentials instanceof LiveCredentials ? credentials.generation : 0;
}

/** Returns a function that keeps the result of `derive` until the credentials change. */
export function derivedFrom<T>(credentials: Credentials, derive: () => T): () => T {
  let known: { readonly generation: number; readonly value: T } | null = null;
  return () => {
    const generation = generationOf(credentials);
    if (known?.generation !== generation) known = { generation, value: derive() };
    return known.value;
  };
}

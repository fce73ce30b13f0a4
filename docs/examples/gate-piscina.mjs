/** A Piscina pool behind a FairGate: see docs/node/fair-gate.md. */
import { FairGate } from 'mete';
import { Piscina } from 'piscina';

export const pool = new Piscina({ filename: new URL('resize.mjs', import.meta.url).href, maxThreads: 2 });
const gate = new FairGate({ cpus: 2, memMb: 1000 });

/**
 * Resizes a photo in a thread.
 * @param {string} tenant
 * @param {string} photo
 */
export function resizeInThread(tenant, photo) {
  return gate.run(tenant, { cpus: 1, memMb: 300 }, () => pool.run(photo));
}

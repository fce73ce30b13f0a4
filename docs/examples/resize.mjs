/** Stands for work on a photo, in the examples of docs/node/fair-gate.md. */
import { setTimeout } from 'node:timers/promises';

/** @param {string} photo */
export async function resize(photo) {
  await setTimeout(20);
  return `small ${photo}`;
}

export default resize;

/** The function that the pools in Node run: it counts to a number, or returns the length of bytes. */
export default function work(given: number | Uint8Array): number {
  if (typeof given !== 'number') return given.length;
  let state = 0;
  for (let i = 0; i < given; i++) state = (Math.imul(state, 31) + i) | 0;
  return state;
}

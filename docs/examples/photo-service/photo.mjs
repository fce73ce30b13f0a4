/** The work of the service: a thumbnail of a photo. Photos are grey, with a byte for each pixel, and deflated. */
import { deflateSync, inflateSync } from 'node:zlib';

const WIDTH = 1600;
const HEIGHT = 1200;
const SCALE = 16;

/** A photo to upload. */
export function samplePhoto() {
  return deflateSync(new Uint8Array(WIDTH * HEIGHT).map((_, i) => (i % WIDTH) / 8 + Math.floor(i / WIDTH / 64)));
}

/**
 * Averages squares of pixels in linear light.
 * @param {Uint8Array} photo
 * @returns {Uint8Array}
 */
export function thumbnail(photo) {
  const pixels = inflateSync(photo, { maxOutputLength: WIDTH * HEIGHT });
  if (pixels.length !== WIDTH * HEIGHT) throw new RangeError(`a photo has ${WIDTH} x ${HEIGHT} pixels`);
  const sums = new Uint32Array(pixels.length / SCALE ** 2);
  for (let y = 0; y < HEIGHT; y++) {
    const row = Math.floor(y / SCALE) * (WIDTH / SCALE);
    for (let x = 0; x < WIDTH; x++) {
      const at = row + Math.floor(x / SCALE);
      const pixel = pixels[y * WIDTH + x] ?? 0;
      sums[at] = (sums[at] ?? 0) + pixel * pixel;
    }
  }
  return deflateSync(Uint8Array.from(sums, (sum) => Math.sqrt(sum) / SCALE));
}

export default thumbnail;

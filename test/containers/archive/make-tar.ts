/** Makes tar archives, also such as no program writes. */
import {
  EMPTY_HEADER,
  formatTarHeader,
  type TarHeader,
  tarPadding,
} from '../../../src/containers/archive/tar-header.js';

export type TarItem = Partial<TarHeader> & { readonly name: string; readonly content?: string | Buffer };

/** The size in a header is that of the content unless given. `blocks`: closing blocks. */
export function tarOf(items: readonly TarItem[], blocks = 2): Buffer {
  const parts = items.flatMap(({ content = '', ...header }) => {
    const bytes = Buffer.from(content);
    const head = formatTarHeader({ ...EMPTY_HEADER, size: bytes.length, ...header });
    return [head, bytes, Buffer.alloc(tarPadding(bytes.length))];
  });
  return Buffer.concat([...parts, Buffer.alloc(512 * blocks)]);
}

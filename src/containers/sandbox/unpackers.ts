/** Which fetched files are extracted, and by which program. */

type Unpacker = readonly [ends: RegExp, program: string, args: (file: string) => string[]];

/** By file extension. */
const UNPACKERS: readonly Unpacker[] = [
  [/\.(tar|tgz|tar\.gz|tbz2|tar\.bz2|txz|tar\.xz)$/, 'tar', (file) => ['-x', '-f', file]],
  [/\.zip$/, 'unzip', (file) => ['-o', '-q', file]],
  [/\.gz$/, 'gzip', (file) => ['-d', '-k', '-f', file]],
];

/** Null if the file stays as it is. */
export function unpackerOf(
  { executable, extract }: { readonly executable?: boolean; readonly extract?: boolean },
  name: string,
): Unpacker | null {
  if (executable === true || extract === false) return null;
  return UNPACKERS.find(([ends]) => ends.test(name)) ?? null;
}

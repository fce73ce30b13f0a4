/** Files of a master or agent. */

export interface FileSource {
  /** Identifies the source. */
  readonly key: string;
  /** Requests JSON from a path with its query: `files/browse?path=…`. Throws RequestError. */
  requestJson<T>(path: string): Promise<T>;
  /** Requests bytes `from` (inclusive) to `to` (exclusive). Throws RequestError. */
  requestBytes(path: string, from: number, to: number): Promise<Uint8Array>;
  /** The URL for links. */
  urlOf(path: string): string;
  /** Saves a file that needs credentials, which a link cannot send. Null: a link is enough. Throws RequestError. */
  save?(path: string): Promise<void> | null;
}

/** The path and query of a request for a file or directory. */
export function fileQuery(
  call: 'browse' | 'read' | 'download',
  path: string,
  more: Record<string, string> = {},
): string {
  return `files/${call}?${new URLSearchParams({ path, ...more })}`;
}

/** In bytes. Throws RequestError. */
export async function sizeOf(files: FileSource, path: string): Promise<number> {
  return (await files.requestJson<{ offset: number }>(fileQuery('read', path, { offset: '-1' }))).offset;
}

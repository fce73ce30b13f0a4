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
  /** Saves a file that needs credentials, which a link cannot send. False: a link is enough. */
  save?(path: string): boolean;
}

/** The path and query of a request for a file or directory. */
export function fileQuery(
  call: 'browse' | 'read' | 'download',
  path: string,
  more: Record<string, string> = {},
): string {
  return `files/${call}?${new URLSearchParams({ path, ...more })}`;
}

/** How one request sees a served folder, whose files may be stored elsewhere, and may move during the request. */

export interface FolderView {
  /** Files have moved since the view was made. What it has found or opened must be dropped. */
  readonly isStale: boolean;
  /** The path without links. Rejects if there is no such file. */
  resolve(path: string): Promise<string>;
  /** Where the file of a path is stored. REQUIRES: no parent is a link. */
  locate(path: string): Promise<string>;
  /** All names in a folder. `own`: those where it is stored. */
  namesIn(path: string, own: readonly string[]): Promise<readonly string[]>;
  /** `opened`: the path of a file that stays open. */
  close(opened?: string): void;
}

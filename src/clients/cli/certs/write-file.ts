/** Writes the files of `mete certs`. */
import { renameSync, writeFileSync } from 'node:fs';

/** Only the owner may read keys and passwords. The file appears complete, even if it replaces another one. */
export function writeFile(path: string, content: string, isSecret = false): void {
  const fresh = `${path}.new`;
  writeFileSync(fresh, content, { mode: isSecret ? 0o600 : 0o644 });
  renameSync(fresh, path);
}

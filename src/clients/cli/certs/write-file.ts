/** Writes the files of `mete certs`. */
import { replaceFile } from '../../../base/replace-file.js';

/** Only the owner may read keys and passwords. The file appears complete, even if it replaces another one. */
export function writeFile(path: string, content: string | Uint8Array, isSecret = false): void {
  replaceFile(path, content, { survives: 'power-failure', mode: isSecret ? 0o600 : 0o644 });
}

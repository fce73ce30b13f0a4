/** The message for a task that gets a cached image although its registry may have a newer one. */
import { orElse } from '../../base/or-else.js';
import { noteInStderr } from './sandbox.js';

export function noteCachedImage(sandbox: string, name: string, failure: string): void {
  const text = `mete: using the cached image ${name}, which may be outdated; its registry failed: ${failure}\n`;
  orElse(() => noteInStderr(sandbox, text), undefined);
}

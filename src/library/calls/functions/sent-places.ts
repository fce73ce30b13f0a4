/** With the option `files`, a module is at its place among them, so `new URL('./a.html', import.meta.url)` finds one. */
import { dirname, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { isClosed, OWN_DIRECTORY } from '../../../platform/system/closed-directory.js';

/** Of an executor with files: the URL of the caller's folder for which the sandbox stands, with a slash at its end. */
export const CALLER_VARIABLE = 'METE_CALLER_DIRECTORY';

/** Defines the function that `placeStatement` calls, if the executor of this thread has files. */
export function useSentPlaces(): void {
  const caller = process.env[CALLER_VARIABLE];
  if (caller === undefined) return;

  const sandbox = pathToFileURL(`${resolve(isClosed(process.cwd()) ? OWN_DIRECTORY : '.')}/`).href;
  const metePlaceOf = (place: { readonly url: string }): object => {
    if (!place.url.startsWith(caller)) return place;

    const url = sandbox + place.url.slice(caller.length);
    return { url, filename: fileURLToPath(url), dirname: dirname(fileURLToPath(url)) };
  };
  Object.assign(globalThis, { metePlaceOf });
}

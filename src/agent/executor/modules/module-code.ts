/**
 * A cache of module code on this machine, shared by the executors of one user. Each bundle is a file named by its
 * SHA-256. A download is verified and then renamed atomically. An executor verifies a file on first use and then
 * hourly; it also updates the file's modification time, by which the agent sees that it is in use.
 */
import { createHash } from 'node:crypto';
import { mkdir, readFile, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import type { HttpClient } from '../../../platform/http/client.js';
import type { ModuleCode } from '../../../modules/module-task.js';
import { retrying } from '../retry.js';

export interface ModuleCodeCache {
  /** Path of the bundle of a module. Rejects with MeteError if the download fails or the checksum does not match. */
  path(module: ModuleCode): Promise<string>;
}

async function isThere(path: string, module: ModuleCode): Promise<boolean> {
  const now = new Date();
  try {
    const bytes = await readFile(path);
    if (createHash('sha256').update(bytes).digest('hex') !== module.sha256) return false;
    await utimes(path, now, now);
    return true;
  } catch {
    return false;
  }
}

async function store(directory: string, module: ModuleCode, http: HttpClient): Promise<string> {
  const path = join(directory, `${module.sha256}.mjs`);
  if (await isThere(path, module)) return path;
  await mkdir(directory, { recursive: true });
  await retrying(() => http.getFile(module.url, path, { maxBytes: module.bytes, sha256: module.sha256 }));
  return path;
}

const CHECKED_FOR_MS = 3600_000;

export function createModuleCodeCache(
  directory: string,
  http: HttpClient,
  now = () => performance.now(),
): ModuleCodeCache {
  const known = new Map<string, { readonly path: Promise<string>; readonly untilMs: number }>();
  return {
    path: (module) => {
      const found = known.get(module.sha256);
      if (found !== undefined && now() < found.untilMs) return found.path;
      const path = store(directory, module, http);
      known.set(module.sha256, { path, untilMs: now() + CHECKED_FOR_MS });
      path.catch(() => known.delete(module.sha256));
      return path;
    },
  };
}

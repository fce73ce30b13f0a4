/**
 * A cache of job code on this machine, shared by the executors of one user. Each bundle is a file named by its SHA-256.
 * A download is verified and then renamed atomically. An executor verifies a file on first use and then hourly; it also
 * updates the file's modification time, by which the agent sees that it is in use.
 */
import { createHash } from 'node:crypto';
import { mkdir, readFile, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import type { HttpClient } from '../../../platform/http/client.js';
import type { JobCode } from '../../../modules/job-task.js';
import { retrying } from '../retry.js';

export interface JobCodeCache {
  /** Path of the bundle of a job. Rejects with MeteError if the download fails or the checksum does not match. */
  path(job: JobCode): Promise<string>;
}

async function isThere(path: string, job: JobCode): Promise<boolean> {
  const now = new Date();
  try {
    const bytes = await readFile(path);
    if (createHash('sha256').update(bytes).digest('hex') !== job.sha256) return false;
    await utimes(path, now, now);
    return true;
  } catch {
    return false;
  }
}

async function store(directory: string, job: JobCode, http: HttpClient): Promise<string> {
  const path = join(directory, `${job.sha256}.mjs`);
  if (await isThere(path, job)) return path;
  await mkdir(directory, { recursive: true });
  await retrying(() => http.getFile(job.url, path, { maxBytes: job.bytes, sha256: job.sha256 }));
  return path;
}

const CHECKED_FOR_MS = 3600_000;

export function createJobCodeCache(directory: string, http: HttpClient, now = () => performance.now()): JobCodeCache {
  const known = new Map<string, { readonly path: Promise<string>; readonly untilMs: number }>();
  return {
    path: (job) => {
      const found = known.get(job.sha256);
      if (found !== undefined && now() < found.untilMs) return found.path;
      const path = store(directory, job, http);
      known.set(job.sha256, { path, untilMs: now() + CHECKED_FOR_MS });
      path.catch(() => known.delete(job.sha256));
      return path;
    },
  };
}

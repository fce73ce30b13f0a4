/**
 * Finds sent files at the path of a job's volume. A description has only the names of its items, so this reads their
 * archives. An agent would move such files aside.
 */
import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { invalid, MeteError } from '../../../base/errors.js';
import { MIB } from '../../../base/size.js';
import { decompressed } from '../../../containers/archive/decompress.js';
import { tarEntries } from '../../../containers/archive/tar-entries.js';
import { unpackerOf } from '../../../containers/sandbox/unpackers.js';
import type { JobSpec } from '../../../protocol/messages/job.js';
import type { JobFile } from '../../../protocol/messages/task-spec.js';
import { volumeNameOf } from '../../core/policies.js';
import { hasSameFilesAndVolume } from '../../core/volumes.js';
import type { FileStore } from './file-store.js';

/** A small archive may expand without bound. The agent handles, and reports, what comes after this many bytes. */
const MAX_EXPANDED_BYTES = 1024 * MIB;

function isAt(name: string, top: string): boolean {
  return posix.normalize(`/${name}`).split('/')[1] === top;
}

/** Whether an archive of the user has an entry at `top`. A corrupted one has none: its task fails with the reason. */
async function expandsTo(archive: AsyncIterable<Buffer>, top: string): Promise<boolean> {
  try {
    for await (const { header, offset } of tarEntries(decompressed(archive))) {
      if (isAt(header.name, top)) return true;
      if (offset + header.size > MAX_EXPANDED_BYTES) break;
    }
  } catch (error) {
    if (error instanceof MeteError) throw error;
  }
  return false;
}

async function covers(store: FileStore | null, space: string, file: JobFile, top: string): Promise<boolean> {
  const { name, digest, base64, extract = false } = file;
  const [, program] = unpackerOf({ ...file, extract }, name) ?? [];
  if (program === 'gzip' && name === `${top}.gz`) return true;
  if (program === 'tar' && base64 !== undefined) return expandsTo(Readable.from([Buffer.from(base64, 'base64')]), top);
  if (digest === undefined || store === null) return false;

  for await (const { header, content } of tarEntries(store.archive(space, digest))) {
    if (isAt(header.name, top)) return true;
    if (program === 'tar' && header.name === name) return expandsTo(content(), top);
  }
  return false;
}

/** The first item of `files` with something at the path of the volume. Throws the errors of the store. */
async function coveringFile(store: FileStore | null, space: string, spec: JobSpec): Promise<JobFile | undefined> {
  const { volume, files = [] } = spec;
  if (volume === undefined) return undefined;

  for (const file of files) if (await covers(store, space, file, volumeNameOf(volume.path))) return file;
  return undefined;
}

/**
 * Throws MeteError INVALID_ARGUMENT if the files of a submission cover its volume. A job that has these files already
 * (`current`) keeps them, so that the other jobs of its file can still be applied. REQUIRES: the files are confirmed.
 */
export async function guardVolume(
  store: FileStore | null,
  space: string,
  spec: JobSpec,
  current?: JobSpec,
): Promise<void> {
  if (spec.volume === undefined) return;

  const isNew = current === undefined || !hasSameFilesAndVolume(current, spec);
  const file = isNew ? await coveringFile(store, space, spec) : undefined;
  if (file === undefined) return;

  const { path } = spec.volume;
  const top = volumeNameOf(path);
  const removal = file.extract === true ? `remove it from ${file.name}` : `add /${top} to .meteignore`;
  const reason = `the files of job ${spec.name} contain ${top}, which is the place of its volume`;
  throw invalid('volume.path', path, reason, `${removal}, or rename one of them`);
}

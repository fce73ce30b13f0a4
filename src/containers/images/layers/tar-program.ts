/**
 * Writes entries to disk with GNU tar, which knows owners, modes, devices and extended attributes that Node cannot
 * write. It gets a new archive whose paths are real paths inside its folder.
 */
import { spawn } from 'node:child_process';
import { storedBytes } from '../../archive/sparse.js';
import { MeteError } from '../../../base/errors.js';
import { formatTarHeader, type TarHeader, tarPadding } from '../../archive/tar-header.js';

export interface TarProgram {
  /** Writes one entry, with a path relative to the folder. `stored`: its content, of a sparse file without holes. */
  write(header: TarHeader, stored?: AsyncIterable<Buffer>): Promise<void>;
  /** Waits until all entries are on disk. Rejects with MeteError, also for entries written before. */
  end(): Promise<void>;
  /** Kills the program if it still runs, and waits for its end, so that its folder can be removed. */
  abort(): Promise<void>;
}

const ARGUMENTS = [
  '--extract',
  '--file=-',
  '--absolute-names',
  '--preserve-permissions',
  '--same-owner',
  '--numeric-owner',
  '--xattrs',
  '--xattrs-include=*',
  '--delay-directory-restore',
  '--warning=no-timestamp',
  '--blocking-factor=128',
];

/** Written at once. */
const BATCH_BYTES = 1 << 18;

const DISK_FULL = /No space left|quota exceeded|Wrote only/;

const MAX_STDERR_CHARACTERS = 1000;

function failed(folder: string, reason: string, hint: string): MeteError {
  return new MeteError('NOT_AVAILABLE', { field: 'layer folder', value: folder, reason, hint });
}

/** The error for the output of tar. */
function failureOf(folder: string, stderr: string, status: string): MeteError {
  const lines = stderr.split('\n').filter((text) => text !== '');
  const full = lines.find((text) => DISK_FULL.test(text));
  if (full !== undefined) {
    return failed(folder, `the disk is full (${full})`, 'free up disk space, or remove unused images');
  }
  const [line = `tar ended with ${status}`] = lines;
  // Layers are unpacked one by one. containerd rejects such links on overlayfs, too.
  if (/Cannot hard link .*No such file/.test(line)) {
    return failed(folder, `it has a hard link to a file of another layer (${line})`, 'rebuild the image');
  }
  if (/unrecognized option|invalid option/.test(stderr)) {
    return failed(folder, `the program tar is not GNU tar (${line})`, 'install GNU tar');
  }
  return failed(folder, line, 'check the layer, and whether this process is root');
}

export function startTar(folder: string): TarProgram {
  const child = spawn('tar', ARGUMENTS, {
    cwd: folder,
    env: { PATH: process.env['PATH'], LC_ALL: 'C' },
    stdio: ['pipe', 'ignore', 'pipe'],
  });
  const { stdin, stderr } = child;
  let errors = '';
  stderr.on('data', (chunk: Buffer) => {
    if (errors.length < MAX_STDERR_CHARACTERS) errors += chunk.toString();
  });
  // tar closes its input when it fails; its exit status says why.
  stdin.on('error', () => undefined);
  const ended = new Promise<MeteError | null>((resolve) => {
    child.on('error', ({ message }) => resolve(failed(folder, `tar does not start: ${message}`, 'install GNU tar')));
    child.on('close', (code, signal) => {
      resolve(code === 0 ? null : failureOf(folder, errors, code === null ? `signal ${signal}` : `status ${code}`));
    });
  });
  let batch: Buffer[] = [];
  let batchBytes = 0;
  const flush = async (): Promise<void> => {
    stdin.cork();
    let hasRoom = true;
    for (const chunk of batch) hasRoom = stdin.write(chunk);
    stdin.uncork();
    batch = [];
    batchBytes = 0;
    if (hasRoom) return;
    const drained = new Promise<null>((resolve) => stdin.once('drain', () => resolve(null)));
    const failure = await Promise.race([ended, drained]);
    if (failure !== null) throw failure;
  };
  const add = (chunk: Buffer): void => {
    batch.push(chunk);
    batchBytes += chunk.length;
  };
  return {
    async write(header, stored) {
      const size = header.fragments === undefined ? header.size : storedBytes(header.fragments);
      add(formatTarHeader({ ...header, name: `./${header.name}` }));
      for await (const chunk of stored ?? []) {
        add(chunk);
        if (batchBytes >= BATCH_BYTES) await flush();
      }
      add(Buffer.alloc(tarPadding(size)));
      if (batchBytes >= BATCH_BYTES) await flush();
    },
    async end() {
      add(Buffer.alloc(1024));
      await flush();
      stdin.end();
      const failure = await ended;
      if (failure !== null) throw failure;
    },
    async abort() {
      child.kill('SIGKILL');
      await ended;
    },
  };
}

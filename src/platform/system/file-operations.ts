/**
 * The code that runs in a FileThread. The thread gets the text of the two functions, so that it also starts in the
 * bundles of users. They must therefore use no other value of this module, and declare no inner functions, for whose
 * names bundlers add helpers.
 */
import type * as FileSystem from 'node:fs';
import type { MessagePort } from 'node:worker_threads';
import type { DiskCounts } from './disk-space.js';

export interface FileFacts extends Pick<FileSystem.Stats, 'size' | 'mtimeMs' | 'ino' | 'mode' | 'uid' | 'gid'> {
  readonly isFile: boolean;
  readonly isDirectory: boolean;
}

/** Each operation closes what it opens, since its caller may have given up by then. New files are private. */
export interface FileOperations {
  readonly stat: (path: string) => FileFacts;
  readonly space: (path: string) => DiskCounts;
  readonly list: (path: string) => string[];
  /** Returns if the disk of a path responds. NFS may answer `stat` from its cache, but asks its server to open. */
  readonly probe: (path: string) => void;
  readonly read: (path: string) => Uint8Array;
  /** The result is shorter than `length` only at the end of the file. */
  readonly readPart: (path: string, at: number, length: number) => Uint8Array;
  /** At offset 0 it creates or replaces the file. After a failure, the same call overwrites what was written. */
  readonly write: (path: string, at: number, bytes: Uint8Array) => void;
  readonly writeAndFlush: (path: string, at: number, bytes: Uint8Array) => void;
  /** Makes new names durable. Windows cannot flush directories. */
  readonly flushDirectory: (path: string) => void;
  /** With its parents. Returns the first one that it has created. */
  readonly makeDirectory: (path: string) => string | undefined;
  readonly rename: (from: string, to: string) => void;
  readonly remove: (path: string, recursive?: boolean) => void;
  /** Returns the number of bytes that an open file has taken. */
  readonly append: (file: number, bytes: Uint8Array) => number;
  /** Replaces a file that is open for appending, if its path now leads to another file or to none. */
  readonly reopen: (file: number, path: string) => number;
  readonly close: (file: number) => void;
}

export function fileOperations(fs: typeof FileSystem): FileOperations {
  const files = {
    use<T>(path: string, flags: string | number, work: (file: number) => T): T {
      const file = fs.openSync(path, flags, 0o600);
      try {
        return work(file);
      } finally {
        fs.closeSync(file);
      }
    },
    writeAll(file: number, bytes: Uint8Array, at: number): void {
      let done = 0;
      while (done < bytes.length) done += fs.writeSync(file, bytes, done, bytes.length - done, at + done);
    },
  };

  return {
    stat(path) {
      const stats = fs.statSync(path);
      const { size, mtimeMs, ino, mode, uid, gid } = stats;
      return { size, mtimeMs, ino, mode, uid, gid, isFile: stats.isFile(), isDirectory: stats.isDirectory() };
    },
    space(path) {
      return { ...fs.statfsSync(path), device: fs.statSync(path).dev };
    },
    list(path) {
      return fs.readdirSync(path);
    },
    probe(path) {
      try {
        if (fs.statSync(path).isFile()) files.use(path, 'r', (file) => fs.readSync(file, new Uint8Array(1)));
      } catch {
        // An error is a response, too.
      }
    },
    read(path) {
      return fs.readFileSync(path);
    },
    readPart(path, at, length) {
      return files.use(path, 'r', (file) => {
        const bytes = Buffer.allocUnsafeSlow(length);
        let done = 0;
        while (done < length) {
          const count = fs.readSync(file, bytes, done, length - done, at + done);
          if (count === 0) break;
          done += count;
        }
        return bytes.subarray(0, done);
      });
    },
    write(path, at, bytes) {
      files.use(path, at === 0 ? 'w' : 'r+', (file) => files.writeAll(file, bytes, at));
    },
    writeAndFlush(path, at, bytes) {
      files.use(path, at === 0 ? 'w' : 'r+', (file) => {
        files.writeAll(file, bytes, at);
        fs.fdatasyncSync(file);
      });
    },
    flushDirectory(path) {
      if (process.platform !== 'win32') files.use(path, 'r', fs.fsyncSync);
    },
    makeDirectory(path) {
      return fs.mkdirSync(path, { recursive: true, mode: 0o700 });
    },
    rename(from, to) {
      fs.renameSync(from, to);
    },
    remove(path, recursive = false) {
      fs.rmSync(path, { force: true, recursive });
    },
    append(file, bytes) {
      return fs.writeSync(file, bytes);
    },
    reopen(file, path) {
      const found = fs.statSync(path, { throwIfNoEntry: false });
      const own = fs.fstatSync(file);
      if (found?.ino === own.ino && found.dev === own.dev) return file;

      const next = fs.openSync(path, 'a', 0o600);
      fs.closeSync(file);
      return next;
    },
    close(file) {
      fs.closeSync(file);
    },
  };
}

/** Calls are numbered from 1. */
export type FileRequest = readonly [number: bigint, name: keyof FileOperations, args: readonly unknown[]];

export interface FileResponse {
  readonly value?: unknown;
  readonly error?: Pick<NodeJS.ErrnoException, 'message' | 'code' | 'syscall'>;
}

export interface ThreadData {
  readonly port: MessagePort;
  /** Shared memory with the number of the last call that has ended; -1 until the thread runs. */
  readonly ended: BigInt64Array;
  /** Shared memory. The calls up to this number have timed out, and must not begin. */
  readonly cancelled: BigInt64Array;
}

/** Responds to each request, in their order. */
export function serveFiles(operations: FileOperations, { port, ended, cancelled }: ThreadData): void {
  port.on('message', ([number, name, args]: FileRequest) => {
    try {
      const operation = operations[name] as (...all: readonly unknown[]) => unknown;
      const value = number > Atomics.load(cancelled, 0) ? operation(...args) : undefined;
      // Small buffers share their memory, so only large ones can be moved.
      const isLarge = value instanceof Uint8Array && value.buffer.byteLength > 2 * Buffer.poolSize;
      port.postMessage({ value }, isLarge ? [value.buffer as ArrayBuffer] : []);
    } catch (error) {
      const { message, code, syscall } = error as NodeJS.ErrnoException;
      port.postMessage({ error: { message, code, syscall } });
    }

    Atomics.store(ended, 0, number);
    Atomics.notify(ended, 0);
  });

  Atomics.store(ended, 0, 0n);
  Atomics.notify(ended, 0);
}

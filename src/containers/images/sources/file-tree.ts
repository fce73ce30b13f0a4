/** Reads files of a folder or of a tar archive, which is not unpacked. Compressed archives are decompressed first. */
import { constants, type Stats } from 'node:fs';
import { type FileHandle, lstat, open, rm, stat } from 'node:fs/promises';
import { basename, dirname, join, posix } from 'node:path';
import { compressionOf, decompressed } from '../../archive/decompress.js';
import { type ByteSource, tarEntries } from '../../archive/tar-entries.js';
import { TAR_BLOCK } from '../../archive/tar-header.js';
import { checkDiskSpace } from '../disk-space.js';
import { MAX_DOCUMENT_BYTES } from '../manifest.js';
import { checkReader, type Reader } from './readers.js';

/** Paths are relative. Methods throw Error if a file is missing. */
export interface FileTree {
  size(path: string): Promise<number>;
  /** Reads a small file. */
  read(path: string): Promise<Buffer>;
  stream(path: string): AsyncIterable<Buffer>;
  close(): Promise<void>;
}

const CHUNK_BYTES = 1 << 18;
const MAX_FILES = 100_000;

async function readAll(path: string, chunks: AsyncIterable<Buffer>): Promise<Buffer> {
  const all: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of chunks) {
    all.push(chunk);
    bytes += chunk.length;
    if (bytes > MAX_DOCUMENT_BYTES) throw new Error(`${path} has more than ${MAX_DOCUMENT_BYTES} bytes`);
  }
  return Buffer.concat(all);
}

/** Opens a regular file: a pipe would block this process, and devices have no end. */
async function openRegular(path: string, reader: Reader | undefined, moreFlags = 0): Promise<FileHandle> {
  const check = (found: Stats): void => {
    if (!found.isFile()) throw new Error(`${basename(path)} is not a regular file`);
  };
  check(await (moreFlags === constants.O_NOFOLLOW ? lstat(path) : stat(path)));
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK | moreFlags);
  try {
    check(await file.stat());
    await checkReader(file, reader);
    return file;
  } catch (error) {
    await file.close();
    throw error;
  }
}

/** Symbolic links are not followed: they could expose files that the author of the folder may not read. */
export async function openFolder(folder: string, reader?: Reader): Promise<FileTree> {
  if (!(await stat(folder)).isDirectory()) throw new Error('it is not a directory');
  const openFile = (path: string): Promise<FileHandle> => openRegular(join(folder, path), reader, constants.O_NOFOLLOW);
  const stream = async function* (path: string): AsyncGenerator<Buffer> {
    const file = await openFile(path);
    try {
      yield* new FileChunks(file, 0, (await file.stat()).size, CHUNK_BYTES);
    } finally {
      await file.close();
    }
  };
  return {
    async size(path) {
      return (await lstat(join(folder, path))).size;
    },
    read: (path) => readAll(path, stream(path)),
    stream,
    close: () => Promise.resolve(),
  };
}

/** Reads a part of a file in chunks; `skip` moves on without reading. */
class FileChunks implements ByteSource {
  constructor(
    private readonly file: FileHandle,
    private at: number,
    private readonly end: number,
    private readonly chunkBytes: number,
  ) {}

  skip(bytes: number): void {
    this.at += bytes;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Buffer> {
    while (this.at < this.end) {
      const wanted = Math.min(this.chunkBytes, this.end - this.at);
      const { bytesRead, buffer } = await this.file.read(Buffer.allocUnsafe(wanted), 0, wanted, this.at);
      if (bytesRead === 0) return;
      this.at += bytesRead;
      yield buffer.subarray(0, bytesRead);
    }
  }
}

interface Place {
  readonly offset: number;
  readonly size: number;
  /** Target of a link; ''. */
  readonly link: string;
}

/** Enough for a header and what follows it. */
const SCAN_BYTES = 1 << 12;

async function placesIn(file: FileHandle, end: number): Promise<Map<string, Place>> {
  const places = new Map<string, Place>();
  for await (const { header, offset } of tarEntries(new FileChunks(file, 0, end, SCAN_BYTES))) {
    const { name, type, size, linkName } = header;
    // Docker links layers that occur twice.
    const link = type === 'symlink' ? posix.join(posix.dirname(name), linkName) : type === 'link' ? linkName : '';
    places.set(posix.normalize(name), { offset, size, link });
    if (places.size > MAX_FILES) throw new Error(`more than ${MAX_FILES} files`);
  }
  return places;
}

export interface ArchiveOptions {
  /** A path for the decompressed archive, which has a name only until it is open. */
  readonly scratch: string;
  readonly signal: AbortSignal;
  readonly reader?: Reader | undefined;
}

/** Decompressed bytes between two checks of the free disk space. */
const CHECK_BYTES = 1 << 26;

/** The decompressed content as a file without a name, which ends with this process. */
async function decompress(file: FileHandle, { scratch, signal }: ArchiveOptions): Promise<FileHandle> {
  const target = await open(scratch, 'wx+', 0o600);
  try {
    await rm(scratch);
    const source = new FileChunks(file, 0, (await file.stat()).size, CHUNK_BYTES);
    let at = 0;
    for await (const chunk of decompressed(source)) {
      signal.throwIfAborted();
      if (Math.floor(at / CHECK_BYTES) < Math.floor((at + chunk.length) / CHECK_BYTES)) {
        checkDiskSpace(dirname(scratch));
      }
      await target.write(chunk, 0, chunk.length, at);
      at += chunk.length;
    }
    return target;
  } catch (error) {
    await target.close();
    throw error;
  }
}

/** The archive, decompressed if that is needed. */
async function openTar(path: string, options: ArchiveOptions): Promise<FileHandle> {
  const file = await openRegular(path, options.reader);
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(TAR_BLOCK), 0, TAR_BLOCK, 0);
    if (compressionOf(buffer.subarray(0, bytesRead)) === null) return file;
    const target = await decompress(file, options);
    await file.close();
    return target;
  } catch (error) {
    await file.close();
    throw error;
  }
}

export async function openArchive(path: string, options: ArchiveOptions): Promise<FileTree> {
  const file = await openTar(path, options);
  try {
    const { size: end } = await file.stat();
    const places = await placesIn(file, end);
    const find = (name: string): Place => {
      const first = places.get(posix.normalize(name));
      const place = first !== undefined && first.link !== '' ? places.get(posix.normalize(first.link)) : first;
      if (place === undefined || place.link !== '') throw new Error(`it contains no file ${name}`);
      return place;
    };
    const stream = (name: string): AsyncIterable<Buffer> => {
      const { offset, size } = find(name);
      return new FileChunks(file, offset, Math.min(end, offset + size), CHUNK_BYTES);
    };
    return {
      size: (name) => Promise.resolve(find(name).size),
      read: async (name) => readAll(name, stream(name)),
      stream,
      close: () => file.close(),
    };
  } catch (error) {
    await file.close();
    throw error;
  }
}

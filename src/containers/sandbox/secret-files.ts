/**
 * Volumes with secrets. The files are in memory (tmpfs) where the machine has one, and readable only by the user of the
 * container. Links in the sandbox lead to them, or they are mounted into the image. HTTP does not serve them, because
 * they are outside the sandbox.
 */
import { createHash } from 'node:crypto';
import { chmodSync, chownSync, lstatSync, mkdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { isAbsolute, join, normalize } from 'node:path';
import { MeteError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { namesIn } from '../../platform/system/files.js';
import { ownerOf } from '../container-names.js';
import { hasImage } from '../../protocol/container-images.js';
import type { ContainerInfo } from '../../protocol/messages/container.js';
import { linkInSandbox } from './sandbox-links.js';
import type { ResolveSecret } from './secrets.js';
import type { User } from '../launch/users.js';

const SHARED_MEMORY = '/dev/shm';
/** File system types of tmpfs and ramfs (statfs(2)). */
const IN_MEMORY: ReadonlySet<number> = new Set([0x01021994, 0x858458f6]);

/** Write permission for group and others. */
const OTHERS_WRITE = 0o022;

function isInMemory(path: string): boolean {
  return orElse(() => IN_MEMORY.has(statfsSync(path).type), false);
}

/** Where the agent with this work directory keeps secret files: in memory, else in the work directory. */
export function secretFilesPath(workDir: string): string {
  const name = createHash('sha256').update(workDir).digest('hex').slice(0, 16);
  return isInMemory(SHARED_MEMORY) ? join(SHARED_MEMORY, `mete-secrets-${name}`) : join(workDir, 'secrets');
}

function unusable(path: string, reason: string, hint: string): MeteError {
  return new MeteError('NOT_AVAILABLE', { field: 'secret volume', value: path, reason, hint });
}

/** Path of a volume below the sandbox. */
function placeOf(containerPath: string): string {
  const path = normalize(containerPath);
  if (path !== '.' && path !== '..' && !path.startsWith('../') && !isAbsolute(path) && !path.endsWith('/')) return path;
  throw unusable(containerPath, 'without an image, secrets can only be in the sandbox', 'use a relative path');
}

export class SecretFiles {
  /** Containers with files, and those nested in them, by the outermost one. */
  private readonly containers = new Map<string, Set<string>>();

  /** `path`: their directory, which is created when needed. */
  constructor(private readonly path: string) {
    for (const name of namesIn(path)) this.note(name);
  }

  /**
   * Creates the secret volumes of a container. Returns the files by the path in the container; one without an image
   * gets links to them in its sandbox, which exists.
   */
  create(
    { containerId, directory, user }: { containerId: string; directory: string; user: User | null },
    container: ContainerInfo | undefined,
    resolve: ResolveSecret,
  ): ReadonlyMap<string, string> {
    const files = new Map<string, string>();
    const volumes = (container?.volumes ?? []).filter(({ source }) => source?.secret !== undefined);
    if (volumes.length === 0) return files;
    const own = join(this.path, containerId);
    this.prepare();
    this.note(containerId);
    mkdirSync(own, { recursive: true, mode: 0o700 });
    if (user !== null) chownSync(own, user.uid, user.gid);
    for (const { containerPath, source } of volumes) {
      const link = hasImage(container) ? null : placeOf(containerPath);
      const file = join(own, String(files.size));
      writeFileSync(file, resolve(source!.secret!), { flag: 'wx', mode: 0o400 });
      if (user !== null) chownSync(file, user.uid, user.gid);
      if (link !== null && !linkInSandbox(directory, link, file)) {
        throw unusable(containerPath, 'the sandbox has a file of this name', 'use another path');
      }
      files.set(containerPath, file);
    }
    return files;
  }

  /** Removes the files of a container that has ended, and of those nested in it. */
  remove(containerId: string): void {
    const owner = ownerOf(containerId);
    const known = this.containers.get(owner);
    if (known === undefined) return;
    const ended = containerId === owner ? [...known] : [containerId].filter((name) => known.has(name));
    for (const name of ended) {
      rmSync(join(this.path, name), { recursive: true, force: true });
      known.delete(name);
    }
    if (known.size === 0) this.containers.delete(owner);
    if (this.containers.size === 0) rmSync(this.path, { recursive: true, force: true });
  }

  /** Removes the files of all other containers. Those nested in a container of `keep` stay. */
  sweep(keep: ReadonlySet<string>): void {
    for (const owner of [...this.containers.keys()]) if (!keep.has(owner)) this.remove(owner);
  }

  private note(containerId: string): void {
    const owner = ownerOf(containerId);
    const known = this.containers.get(owner) ?? new Set();
    this.containers.set(owner, known.add(containerId));
  }

  /** Everyone can write to the parent directory, so another user may have created this one. */
  private prepare(): void {
    mkdirSync(this.path, { recursive: true, mode: 0o711 });
    const { uid, mode } = lstatSync(this.path);
    const isOwn = lstatSync(this.path).isDirectory() && uid === (process.getuid?.() ?? uid);
    if (!isOwn || (mode & OTHERS_WRITE) !== 0) throw unusable(this.path, 'it belongs to another user', 'remove it');
    chmodSync(this.path, 0o711);
  }
}

/**
 * Locks a directory for one process, even between containers and machines:
 *
 *     NAME.flock   kernel lock, held while the process lives (file-lock.ts); never removed
 *     NAME.lock    pid file (pid-file.ts), for error messages, for older versions, and as a heartbeat
 *
 * Some shared file systems do not support locks between machines (NFS mounted with `nolock`, shared folders of virtual
 * machines). There the owner renews its pid file, and a process that finds the pid file of another machine waits for
 * the lease to expire before it takes over.
 */
import { closeSync, fstatSync, linkSync, openSync, rmSync, statfsSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { timerMs } from '../../base/duration.js';
import { startInterval } from '../../base/long-timer.js';
import { orElse } from '../../base/or-else.js';
import { isDiskFull } from '../system/disk-space.js';
import { readIfPresent } from '../system/files.js';
import { type FileLock, lockFile } from './file-lock.js';
import { removeStalePidFile, type LockOwner, lockOwnerOf, pidFileText, tryLink } from './pid-file.js';

export interface ProcessLockOptions {
  /** Path of the pid file; ends with `.lock`. */
  readonly path: string;
  /** Creates the error for a locked directory; `holder` names the owner: `process 7`. */
  readonly inUse: (holder: string) => Error;
  /** Called if the lock is weaker than usual, or takes time. */
  readonly warn?: ((text: string) => void) | undefined;
  /** Tests set these. */
  readonly leaseMs?: number;
  readonly isShared?: boolean;
}

/** Lease: how long a pid file is valid without renewal, where kernel locks may not work between machines. */
const LEASE_MS = 15_000;
/** Attempts to replace a stale pid file. */
const ATTEMPTS = 5;
/** A killed process may leave a child that still has its files open. */
const RETRIES = 5;
const RETRY_MS = 40;

/** Local file systems, by their magic numbers (statfs(2)): there all processes see the kernel lock. */
const LOCAL_FILE_SYSTEMS: ReadonlySet<number> = new Set([
  0xef53, // ext2, ext3, ext4
  0x58465342, // XFS
  0x9123683e, // Btrfs
  0x2fc12fc1, // ZFS
  0xf2f52010, // F2FS
  0xca451a4e, // bcachefs
  0x794c7630, // overlayfs
  0x01021994, // tmpfs
  0x858458f6, // ramfs
]);

function isSharedFileSystem(directory: string): boolean {
  return process.platform === 'linux' && !LOCAL_FILE_SYSTEMS.has(statfsSync(directory).type >>> 0);
}

/** Acquires the lock. Throws the error of `inUse` for the owner, and file system errors. */
export async function lockProcess(options: ProcessLockOptions): Promise<ProcessLock> {
  const { path, inUse, warn = () => undefined, isShared = isSharedFileSystem(dirname(path)) } = options;
  // Without kernel locks only the pid file detects a second lock of the same process.
  const before = lockOwnerOf(readIfPresent(path) ?? '');
  if (before.state === 'alive') throw inUse(nameOf(before));
  const file = openLocked(path.replace(/\.lock$/, '.flock'));
  try {
    const locked = await lockInKernel(file);
    if (locked === 'held') throw inUse(nameOf(lockOwnerOf(readIfPresent(path) ?? '')));
    if (locked !== 'taken') warn(`no kernel lock on the work directory: ${locked.unavailable}`);
    const { leaseMs = LEASE_MS } = options;
    await createPidFile({ path, inUse, warn, isShared, leaseMs }).catch((error: unknown) => {
      if (!isDiskFull(error) || locked !== 'taken' || isShared) throw error;

      // The kernel lock suffices. A renewal creates the pid file when there is space.
      rmSync(path, { force: true });
    });
    return new ProcessLock({ path, inUse, isShared, leaseMs }, file);
  } catch (error) {
    closeSync(file);
    throw error;
  }
}

/** Opens for writing, which NFS needs; a file of another user can still be locked with read access. */
function openLocked(path: string): number {
  try {
    return openSync(path, 'a', 0o644);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EACCES') throw error;
    return openSync(path, 'r');
  }
}

async function lockInKernel(file: number): Promise<FileLock> {
  for (let attempt = 1; ; attempt++) {
    const locked = lockFile(file);
    if (locked !== 'held' || attempt === RETRIES) return locked;
    await pause(RETRY_MS);
  }
}

function nameOf(owner: LockOwner): string {
  if (owner.state === 'alive') return `process ${owner.pid}`;
  if (owner.state === 'ended') return 'another process';
  return `a process in another container or on another machine (process ${owner.pid} there)`;
}

type Settled = Required<Pick<ProcessLockOptions, 'path' | 'inUse' | 'isShared' | 'leaseMs'>>;

/** Writes the pid file under another name, so that it is never seen incomplete. Returns that name. */
function writeBeside(path: string): string {
  // Process ids are not unique between containers.
  const fresh = `${path}.${process.pid}-${Math.random().toString(36).slice(2)}`;
  try {
    writeFileSync(fresh, pidFileText(), { mode: 0o644 });
    return fresh;
  } catch (error) {
    rmSync(fresh, { force: true });
    throw error;
  }
}

function recreatePidFile(path: string): void {
  const fresh = writeBeside(path);
  try {
    linkSync(fresh, path);
  } finally {
    rmSync(fresh, { force: true });
  }
}

async function createPidFile(options: Settled & { readonly warn: (text: string) => void }): Promise<void> {
  const { path, inUse } = options;
  const fresh = writeBeside(path);
  try {
    for (let attempt = 1; !tryLink(fresh, path); attempt++) {
      const mark = readIfPresent(path);
      if (mark === null) continue;
      const owner = lockOwnerOf(mark);
      const isHeld = owner.state === 'alive' || attempt > ATTEMPTS || (await isRenewed(owner, options));
      if (isHeld) throw inUse(nameOf(owner));
      removeStalePidFile(path, mark, `${fresh}.stale`);
    }
  } finally {
    rmSync(fresh, { force: true });
  }
}

/** Whether a process of another machine renews its pid file. Not needed where the kernel lock is reliable. */
async function isRenewed(
  owner: LockOwner,
  { path, isShared, leaseMs, warn }: Settled & { readonly warn: (text: string) => void },
): Promise<boolean> {
  if (owner.state !== 'unseen' || owner.isSameKernel || !isShared) return false;
  warn(`a process on another machine locked the work directory: waiting ${leaseMs / 1000} s for its lease to expire`);
  const first = renewalOf(path);
  for (let waitedMs = 0; waitedMs < leaseMs; waitedMs += leaseMs / 30) {
    await pause(timerMs(leaseMs / 30));
    const last = renewalOf(path);
    if (last !== first) return last !== null;
  }
  return false;
}

/** A value that changes when the pid file is created or renewed. Opening the file makes NFS query its server. */
function renewalOf(path: string): string | null {
  const file = orElse(() => openSync(path, 'r'), null);
  if (file === null) return null;
  try {
    const { ino, mtimeMs } = fstatSync(file);
    return `${ino} ${mtimeMs}`;
  } finally {
    closeSync(file);
  }
}

export class ProcessLock {
  /** Resolves if another process has taken over the lock: this process must stop writing. */
  readonly lost: Promise<Error>;
  private readonly own = pidFileText();
  private readonly timer: NodeJS.Timeout;
  private renewedMs = performance.now();
  private isHeld = true;
  private loss: Error | null = null;
  private lose!: (error: Error) => void;

  constructor(
    private readonly options: Settled,
    private readonly file: number,
  ) {
    this.lost = new Promise((resolve) => (this.lose = resolve));
    this.timer = startInterval(() => this.renew(), options.leaseMs / 8).unref();
  }

  /** Call before a write. Throws if the lock is lost. */
  check(): void {
    // The lease may have expired while this process was suspended.
    if (this.options.isShared && performance.now() - this.renewedMs > this.options.leaseMs / 2) this.renew();
    if (this.loss !== null) throw this.loss;
  }

  release(): void {
    if (!this.isHeld) return;
    this.isHeld = false;
    clearInterval(this.timer);
    try {
      if (readIfPresent(this.options.path) === this.own) rmSync(this.options.path, { force: true });
    } finally {
      closeSync(this.file);
    }
  }

  private renew(): void {
    const { path, inUse, isShared } = this.options;
    if (!this.isHeld || this.loss !== null) return;
    try {
      const mark = readIfPresent(path);
      if (mark !== null && mark !== this.own) {
        this.loss = inUse(nameOf(lockOwnerOf(mark)));
        this.lose(this.loss);
      } else {
        // Recreates a pid file that was removed manually.
        if (mark === null) recreatePidFile(path);
        else if (isShared) utimesSync(path, new Date(), new Date());
        this.renewedMs = performance.now();
      }
    } catch {
      // Ignored: the next renewal follows soon, and other writes report the file system error.
    }
  }
}

/**
 * The registry storage of a simulated cluster, shared by all masters. It keeps versions with their lengths and uses
 * compare-and-swap: a write succeeds only if it is based on the latest version. A write interrupted by a crash is lost,
 * complete or torn; a torn one is detected by its length, and the previous version applies.
 */
import { applyToRegistry, type Registry, type RegistryOperation } from '../../protocol/stored/registry.js';
import { type RegistrySnapshot, restoreRegistry, snapshotRegistry } from '../../protocol/stored/registry-snapshot.js';

interface Version {
  readonly number: number;
  readonly text: string;
  /** Of the whole text. */
  readonly length: number;
}

function isIntact({ text, length }: Version): boolean {
  return text.length === length;
}

/** Outcome of a write whose master exits before it is done. */
export type WriteFate = 'lost' | 'made' | 'torn';

export class RegistryDisk {
  /** All operations written by living masters, in order. */
  readonly written: RegistryOperation[] = [];
  /** The latest versions, oldest first. */
  private versions: Version[] = [];
  private seen: { readonly number: number; readonly registry: Registry } | null = null;

  /** The latest intact version. */
  load(): RegistrySnapshot {
    const whole = this.whole();
    return whole === undefined ? { agents: [] } : (JSON.parse(whole.text) as RegistrySnapshot);
  }

  /** Number of the latest intact version. */
  get number(): number {
    return this.whole()?.number ?? 0;
  }

  private whole(): Version | undefined {
    return this.versions.findLast(isIntact);
  }

  /** The latest intact version as a registry, for reading. */
  get view(): Registry {
    const { number } = this;
    if (this.seen?.number !== number) this.seen = { number, registry: restoreRegistry(this.load()) };
    return this.seen.registry;
  }

  /** Writes the next version unless another master has written; returns its number, or null. */
  write(expected: number, registry: Registry, fate: WriteFate = 'made'): number | null {
    if (this.number !== expected || fate === 'lost') return null;
    const text = JSON.stringify(snapshotRegistry(registry));
    const kept = fate === 'torn' ? text.slice(0, text.length >> 1) : text;
    const number = expected + 1;
    const before = this.whole();
    this.versions = [...(before === undefined ? [] : [before]), { number, text: kept, length: text.length }];
    return number;
  }
}

interface Waiting {
  readonly operations: readonly RegistryOperation[];
  readonly done: (ok: boolean) => void;
}

export interface DiskRegistrarOptions {
  readonly disk: RegistryDisk;
  /** Runs a callback at the end of the turn, or after the duration of a write. */
  readonly soon: (callback: () => void) => void;
  readonly later: (callback: () => void) => void;
  /** Another master has written: this one must exit. */
  readonly onConflict: () => void;
}

/**
 * The registrar of a simulated master: one write at a time, with all operations that were queued during the previous
 * one.
 */
export class DiskRegistrar {
  readonly snapshot: RegistrySnapshot;
  private readonly options: DiskRegistrarOptions;
  private readonly registry: Registry;
  private version: number;
  private waiting: Waiting[] = [];
  private writing = false;
  private ended = false;

  /** Reads and claims the registry: masters that have read it before cannot write any more. */
  constructor(options: DiskRegistrarOptions) {
    this.options = options;
    const { number } = options.disk;
    this.registry = restoreRegistry(options.disk.load());
    this.snapshot = snapshotRegistry(this.registry);
    this.version = options.disk.write(number, this.registry) ?? number;
  }

  store(operations: readonly RegistryOperation[], done: (ok: boolean) => void): void {
    this.waiting.push({ operations, done });
    if (this.writing || this.waiting.length > 1) return;
    this.options.soon(() => {
      if (!this.ended && !this.writing && this.waiting.length > 0) this.writeAll();
    });
  }

  /** The master has exited. */
  end(fate: WriteFate): void {
    if (this.writing && !this.ended) this.options.disk.write(this.version, this.registry, fate);
    this.ended = true;
  }

  private writeAll(): void {
    const batch = this.waiting;
    this.waiting = [];
    this.writing = true;
    const apply = (operation: RegistryOperation): boolean => applyToRegistry(this.registry, operation).ok;
    const oks = batch.map(({ operations }) => !operations.map(apply).includes(false));
    this.options.later(() => {
      if (this.ended) return;
      const version = this.options.disk.write(this.version, this.registry);
      this.writing = false;
      if (version === null) {
        this.options.onConflict();
        return;
      }
      this.version = version;
      batch.forEach(({ operations }, at) => {
        if (oks[at] === true) this.options.disk.written.push(...operations);
      });
      batch.forEach(({ done }, at) => {
        done(oks[at]!);
      });
      if (this.waiting.length > 0) this.writeAll();
    });
  }
}

/** Reads the blocks of a history, one file at a time and with pauses, so that the master keeps responding. */
import { isMissing } from '../../../base/errors.js';
import { pause } from '../../../platform/http/time-slices.js';
import { type Block, blocksIn, type Times, type Visitor } from './block.js';
import { type HistoryFile, readBody } from './files.js';

/** Time after which work pauses. */
const SLICE_MS = 2;

/** Measures the time since the last pause: `if (slices.isOver) await slices.pause()`. */
export class Slices {
  private sinceMs = performance.now();

  get isOver(): boolean {
    return performance.now() - this.sinceMs >= SLICE_MS;
  }

  async pause(): Promise<void> {
    await pause();
    this.sinceMs = performance.now();
  }
}

/** The records of a history at one moment, each once. */
export interface Snapshot {
  /** Oldest first. */
  readonly files: readonly Readonly<HistoryFile>[];
  readonly unwritten: readonly Block[];
}

export interface Scan {
  /** Whether a file or block with these times is needed. The answer may change while the scan proceeds. */
  readonly wants: (times: Times) => boolean;
  readonly visit: Visitor;
}

/** The intact blocks of a file. Notes the periods of the others in the file. Rejects with errors of the disk. */
export async function readBlocks(file: Readonly<HistoryFile>, slices: Slices): Promise<Block[]> {
  const { body, isTruncated } = await readBody(file);
  const found: (Block | null)[] = [];
  for (const block of blocksIn(body)) {
    found.push(block);
    if (slices.isOver) await slices.pause();
  }
  if (isTruncated && found.at(-1) !== null) found.push(null);
  const closedMs = file.closedMs ?? Math.max(file.last, file.times.lastEndMs);
  file.corrupted.length = 0;
  for (const [i, block] of found.entries()) {
    if (block !== null) continue;
    // Totals are not in the order of time.
    const [before, after] = file.kind === 'tasks' ? [found[i - 1], found[i + 1]] : [];
    const fromMs = Math.max(file.first, before?.lastEndMs ?? 0);
    const toMs = Math.min(closedMs, after?.firstEndMs ?? Infinity);
    file.corrupted.push({ fromMs: Math.min(fromMs, toMs), toMs: Math.max(fromMs, toMs), cause: 'unreadable' });
  }
  return found.filter((block) => block !== null);
}

/** None if an operator has removed the file. */
function blocksOf(file: Readonly<HistoryFile>, slices: Slices): Promise<Block[]> {
  return readBlocks(file, slices).catch((error: unknown) => {
    if (isMissing(error)) return [];
    throw error;
  });
}

/** Visits the records of the wanted blocks, the newest block first. */
export async function scan({ files, unwritten }: Snapshot, { wants, visit }: Scan): Promise<void> {
  const slices = new Slices();
  const visitAll = async (blocks: readonly Block[]): Promise<void> => {
    for (const block of blocks.toReversed()) {
      for (const _ of wants(block) ? block.visit(visit) : []) if (slices.isOver) await slices.pause();
      if (slices.isOver) await slices.pause();
    }
  };
  await visitAll(unwritten);
  for (const file of files.toReversed()) if (wants(file.times)) await visitAll(await blocksOf(file, slices));
}

/** Reads the blocks of a history, one file at a time and with pauses, so that the master keeps responding. */
import { pause } from '../../../platform/http/time-slices.js';
import { type Block, blocksIn, type Times, type Visitor } from './block.js';
import { type HistoryFile, isMissing, readBody } from './files.js';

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

/** The blocks of a file; none if an operator has removed it. */
async function blocksOf(file: HistoryFile, slices: Slices): Promise<Block[]> {
  const body = await readBody(file).catch((error: unknown) => {
    if (isMissing(error)) return Buffer.alloc(0);
    throw error;
  });
  const blocks: Block[] = [];
  for (const block of blocksIn(body)) {
    if (block !== null) blocks.push(block);
    if (slices.isOver) await slices.pause();
  }
  return blocks;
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

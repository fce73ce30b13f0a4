/** A plain thread that computes its part of π or of a word count, with the code of the modules. */
import { parentPort, workerData } from 'node:worker_threads';
import { countInside } from '../../../src/modules/pi.js';
import { PartWriter, type WordPart } from '../../../src/modules/word-part.js';
import { countPart } from '../wordcount/worker.js';

export type ThreadWork = { readonly points: number } | { readonly text: string };

export interface ThreadData {
  readonly work: ThreadWork;
  readonly part: number;
  readonly parts: number;
}

/** The default of the module. */
const PI_SEED = 1;

function compute({ work, part, parts }: ThreadData): number | WordPart {
  if ('points' in work) {
    const startOf = (number: number): number => Math.floor((work.points * number) / parts);
    return countInside(PI_SEED, startOf(part), startOf(part + 1));
  }

  const writer = new PartWriter();
  writer.add(countPart(work.text, part, parts));
  return writer.part();
}

parentPort!.postMessage(compute(workerData as ThreadData));

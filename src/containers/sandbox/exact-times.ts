/** BusyBox's tar ignores the times of pax headers. In whole seconds, sent files lose their order, so the agent dates them. */
import { lstatSync, lutimesSync } from 'node:fs';
import { posix } from 'node:path';
import { nameOf, pathOf } from '../../base/file-names.js';
import { inFolder, parentOf, pauseIfDue, secondsOf } from '../folders/user-trees.js';
import type { DatedEntry } from './content-times.js';

/** Its path as `inFolder` takes it. A name with `..` cannot leave the root. */
function placeOf({ name }: DatedEntry): string {
  return posix.resolve('/', nameOf(Buffer.from(name, 'latin1')));
}

function pathIn(folder: string, entry: DatedEntry): string | Buffer {
  return pathOf(`${folder}/${posix.basename(placeOf(entry))}`);
}

function hasItsTime(root: string, entry: DatedEntry): Promise<boolean> {
  return inFolder(root, parentOf(placeOf(entry)), (opened) => {
    return lstatSync(pathIn(opened, entry), { bigint: true }).mtimeNs === 1000n * BigInt(entry.timeUs);
  }).catch(() => false);
}

/** Sets the times of the entries that tar has unpacked in `root`, unless it has done so. */
export async function ensureTimes(root: string, entries: readonly DatedEntry[]): Promise<void> {
  const sample = entries.findLast(({ timeUs }) => timeUs % 1e6 !== 0);
  if (sample === undefined || (await hasItsTime(root, sample))) return;

  const folders = new Map<string, DatedEntry[]>();
  for (const entry of entries) {
    const parent = parentOf(placeOf(entry));
    if (!folders.has(parent)) folders.set(parent, []);
    folders.get(parent)!.push(entry);
  }

  for (const [folder, inner] of folders) {
    const dateAll = async (opened: string): Promise<void> => {
      for (const entry of inner) {
        await pauseIfDue();
        const seconds = secondsOf(entry.timeUs / 1000);
        lutimesSync(pathIn(opened, entry), seconds, seconds);
      }
    };
    // The agent follows no link of a user, so entries behind one keep the times that tar gave them.
    await inFolder(root, folder, dateAll).catch(() => undefined);
  }
}

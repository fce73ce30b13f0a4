/**
 * Decides whether an executor uses the project's own files on its agent, or the sent copies. It uses the real ones if
 * each has the sent bytes, or is the very file that the client has now: on a shared disk, a call may have rewritten it.
 */
import { once } from 'node:events';
import { closeSync, fstatSync, openSync, readFileSync, readlinkSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { orElse } from '../../../base/or-else.js';
import { type ClientAddress, connectTo, NO_TIMEOUT } from './client-address.js';
import { frameReader, writeFrames } from './frames.js';
import { withRealPaths } from './real-paths.js';
import { OWN_FOLDER, Question } from './sent-code.js';

/** A link in the packages folder, whose target is the decision. Only one thread can create it. */
const DECISION = 'own-files';

/** When a file has last changed, or else the nearest folder above it. `open` makes NFS ask its server. */
export function changeTimeOf(path: string): number {
  const file = orElse(() => openSync(path, 'r'), null);
  if (file === null) return dirname(path) === path ? 0 : changeTimeOf(dirname(path));

  try {
    return fstatSync(file).ctimeMs;
  } finally {
    closeSync(file);
  }
}

/** The own files that this machine lacks, or has with other bytes. Machines from one image have the same inode numbers. */
export function differingFiles(ownFolder: string, paths: readonly string[]): string[] {
  return paths.filter((path) => !orElse(() => readFileSync(path).equals(readFileSync(ownFolder + path)), false));
}

/** `OnDemand.changeTimesOf` of the client; empty if it has ended. */
async function changeTimesOfClient(address: ClientAddress, paths: readonly string[]): Promise<(number | null)[]> {
  const socket = await connectTo(address, NO_TIMEOUT);
  let response = '[]';

  const read = frameReader((_type, _number, body) => (response = body.toString()));
  socket.on('data', read);
  writeFrames(socket, [[Question.CHANGE_TIMES, 0, Buffer.from(JSON.stringify(paths))]]);
  await once(socket, 'close');
  return JSON.parse(response) as (number | null)[];
}

/** Calls elsewhere may go on writing, so the client's time need only lie between two readings here. */
async function areShared(address: ClientAddress, paths: readonly string[]): Promise<boolean> {
  const before = withRealPaths(() => paths.map(changeTimeOf));
  const ofClient = await changeTimesOfClient(address, paths);
  const after = withRealPaths(() => paths.map(changeTimeOf));

  return paths.every((_path, i) => {
    const time = ofClient[i] ?? null;
    return time !== null && before[i]! <= time && time <= after[i]!;
  });
}

/** `root`: the packages folder. The first thread of an executor decides for all. */
export async function needsCopies(root: string, paths: readonly string[], address?: ClientAddress): Promise<boolean> {
  if (paths.length === 0 || address === undefined) return false;

  const link = join(root, DECISION);
  const decided = (): string => orElse(() => readlinkSync(link), '');
  if (decided() !== '') return decided() === 'copies';

  const differing = withRealPaths(() => differingFiles(join(root, OWN_FOLDER), paths));
  const decision = differing.length === 0 || (await areShared(address, differing)) ? 'real' : 'copies';
  orElse(() => symlinkSync(decision, link), undefined);
  return (decided() || decision) === 'copies';
}

/** Fetches packages and files from the client (package-server.ts), with the dependencies that the sandbox lacks. */
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { nameOf, pathOf } from '../../../base/file-names.js';
import { type ByteSource, tarEntries } from '../../../containers/archive/tar-entries.js';
import { connectTo, NO_TIMEOUT } from './client-address.js';
import { writeFrames } from './frames.js';
import { addSentFiles } from './link-trees.js';
import { installationsOf, useInstallations } from './load-code.js';
import {
  FAILURE_ENTRY,
  type ThreadSettings,
  INSTALLED_ENTRY,
  OWN_FOLDER,
  type SentPackages,
  type Wanted,
} from './sent-code.js';

const TOP_PLACE = /^node_modules\/(?:@[^/]+\/)?[^/]+/;

/** Returns the names of the files. */
async function unpack(archive: ByteSource, folder: string): Promise<string[]> {
  const names: string[] = [];
  for await (const { header, content } of tarEntries(archive)) {
    const name = nameOf(Buffer.from(header.name, 'latin1'));
    mkdirSync(pathOf(dirname(join(folder, name))), { recursive: true });

    const file = openSync(pathOf(join(folder, name)), 'w', header.mode);
    try {
      for await (const bytes of content()) writeFileSync(file, bytes);
    } finally {
      closeSync(file);
    }
    names.push(name);
  }
  return names;
}

/** Another thread may have fetched the same package meanwhile. */
function moveUnlessPresent(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true });
  try {
    if (existsSync(from)) renameSync(from, to);
  } catch (error) {
    if (!existsSync(to)) throw error;
  }
}

/** A package appears in `root` whole, and after its dependencies. */
export async function fetchInto({ root, address, sentPaths }: ThreadSettings, wanted: Wanted): Promise<void> {
  const socket = await connectTo(address!, NO_TIMEOUT);
  const folder = mkdtempSync(join(root, 'fetch-'));

  try {
    writeFrames(socket, [[0, 0, Buffer.from(JSON.stringify(wanted))]]);
    const names = await unpack(socket, folder);
    if (names.at(-1) === FAILURE_ENTRY) throw new Error(readFileSync(join(folder, FAILURE_ENTRY), 'utf8'));
    if (names.at(-1) !== INSTALLED_ENTRY) throw new Error('the client has ended, or cannot read it');

    const sent = JSON.parse(readFileSync(join(folder, INSTALLED_ENTRY), 'utf8')) as SentPackages;
    addSentFiles(folder, sent.incomplete, sentPaths);

    const installations = installationsOf(sent);
    useInstallations(folder, installations);

    const places = new Set([...names, ...installations.keys()].flatMap((one) => TOP_PLACE.exec(one) ?? []));
    for (const place of [...places].reverse()) moveUnlessPresent(join(folder, place), join(root, place));

    for (const name of wanted.files.map((path) => OWN_FOLDER + path)) {
      mkdirSync(dirname(join(root, name)), { recursive: true });
      renameSync(join(folder, name), join(root, name));
    }
  } finally {
    socket.destroy();
    rmSync(folder, { recursive: true, force: true });
  }
}

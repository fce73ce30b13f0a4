/** Serves the packages of a bundle: those that agents fetch for its executors, and those that threads fetch on demand. */
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { defined } from '../../../base/defined.js';
import { errorMessage } from '../../../base/errors.js';
import { MAX_VALUES, parseLimitedJson } from '../../../base/parse-limits.js';
import { pinOptions } from '../../../platform/tls/pinned.js';
import type { FileServer, SharedFiles } from '../../task/shell/file-server.js';
import { END_OF_ARCHIVE, tarEntry } from '../../task/shell/tar-stream.js';
import { generatedEntry } from '../../task/shell/tree-entry.js';
import type { ClientAddress } from '../worker/client-address.js';
import { frameReader } from '../worker/frames.js';
import { FAILURE_ENTRY, INSTALLED_ENTRY, platformName, type Wanted } from '../worker/sent-code.js';
import type { OnDemand, Placed } from './bundle-packages.js';
import { hookEntries } from './bundle.js';
import { forExecutors } from './package-files.js';

export interface SharedPackages extends Pick<SharedFiles, 'uris'> {
  readonly source?: ClientAddress | undefined;
}

function* archiveOf(onDemand: OnDemand, request: Buffer): Generator<Uint8Array> {
  try {
    const shipment = onDemand.shipmentOf(parseLimitedJson(request.toString(), MAX_VALUES.item) as Wanted);
    if (shipment === null) return;

    const { files, ...facts } = shipment;
    for (const file of files) yield* tarEntry(file);
    yield* tarEntry(generatedEntry(INSTALLED_ENTRY, JSON.stringify({ ...facts, platform: platformName() })));
  } catch (error) {
    yield* tarEntry(generatedEntry(FAILURE_ENTRY, errorMessage(error)));
  }
  yield END_OF_ARCHIVE;
}

export class PackageServer {
  /** By the path at which threads connect, which is a secret. */
  private readonly offered = new Map<string, OnDemand>();
  private readonly sockets = new Set<Socket>();

  /** Serves them until the file server closes. Throws MeteError INVALID_ARGUMENT. */
  async share(server: FileServer, { files, onDemand }: Pick<Placed, 'files' | 'onDemand'>): Promise<SharedPackages> {
    if (onDemand === undefined) return { uris: (await server.share(forExecutors(files))).uris };

    const { uris } = await server.share(forExecutors([...files, ...(await hookEntries(onDemand))]));

    const path = `/packages/${randomBytes(16).toString('hex')}`;
    const base = server.secretUrlOf('/');
    this.offered.set(path, onDemand);
    return {
      uris,
      source: { url: new URL(path, base).href, ...defined({ ca: pinOptions(base).ca }) },
    };
  }

  onUpgrade(path: string): ((socket: Socket) => void) | undefined {
    const onDemand = this.offered.get(path);
    return onDemand && ((socket) => this.accept(socket, onDemand));
  }

  close(): void {
    for (const socket of this.sockets) socket.destroy();
  }

  /** A thread sends one frame with a `Wanted`. It notices the failure of an archive by the missing last entry. */
  private accept(socket: Socket, onDemand: OnDemand): void {
    const read = frameReader((_type, _number, request) => {
      pipeline(archiveOf(onDemand, request), socket).catch(() => socket.destroy());
    });

    this.sockets.add(socket);
    socket.on('data', (chunk: Buffer) => {
      try {
        read(chunk);
      } catch {
        socket.destroy();
      }
    });
    for (const event of ['error', 'end']) socket.on(event, () => socket.destroy());
    socket.on('close', () => this.sockets.delete(socket));
  }
}

/** Serves the packages of a bundle: those that agents fetch for its executors, and those that threads fetch on demand. */
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { defined } from '../../../base/defined.js';
import { pinOptions } from '../../../platform/tls/pinned.js';
import type { FileServer, SharedFiles } from '../../task/shell/file-server.js';
import { END_OF_ARCHIVE, tarEntry } from '../../task/shell/tar-stream.js';
import { generatedEntry } from '../../task/shell/tree-entry.js';
import { frameReader } from '../worker/frames.js';
import { HOOKS_FILE, INSTALLED_ENTRY, type PackageSource, platformName } from '../worker/sent-code.js';
import type { OnDemand, Placed } from './bundle-packages.js';
import { bodyOf, bundleWorker } from './bundle.js';
import { loadEsbuild } from './esbuild-package.js';
import { forExecutors } from './package-files.js';

export interface SharedPackages extends Pick<SharedFiles, 'uris'> {
  readonly source?: PackageSource | undefined;
}

function* archiveOf(onDemand: OnDemand, name: string): Generator<Uint8Array> {
  if (!onDemand.names.includes(name)) return;

  const { files, installed } = onDemand.shipmentOf(name);
  for (const file of files) yield* tarEntry(file);
  yield* tarEntry(generatedEntry(INSTALLED_ENTRY, JSON.stringify({ installed, platform: platformName() })));
  yield END_OF_ARCHIVE;
}

/** CommonJS, for `--require`. `--import` would change how Node loads a program, and old versions reject it. */
async function hooksCode(): Promise<string> {
  const { code } = await bundleWorker('framework/modules/worker/package-hooks');
  return (await loadEsbuild().transform(bodyOf(code), { format: 'cjs', banner: "'use strict';" })).code;
}

export class PackageServer {
  /** By the path at which threads connect, which is a secret. */
  private readonly offered = new Map<string, OnDemand>();
  private readonly sockets = new Set<Socket>();

  /** Serves them until the file server closes. Throws MeteError INVALID_ARGUMENT. */
  async share(server: FileServer, { files, onDemand }: Pick<Placed, 'files' | 'onDemand'>): Promise<SharedPackages> {
    if (onDemand === undefined) return { uris: (await server.share(forExecutors(files))).uris };

    const { uris } = await server.share(forExecutors([...files, generatedEntry(HOOKS_FILE, await hooksCode())]));

    const path = `/packages/${randomBytes(16).toString('hex')}`;
    const base = server.secretUrlOf('/');
    const { names, hasImports } = onDemand;
    this.offered.set(path, onDemand);
    return {
      uris,
      source: { url: new URL(path, base).href, ...defined({ ca: pinOptions(base).ca }), names, hasImports },
    };
  }

  onUpgrade(path: string): ((socket: Socket) => void) | undefined {
    const onDemand = this.offered.get(path);
    return onDemand && ((socket) => this.accept(socket, onDemand));
  }

  close(): void {
    for (const socket of this.sockets) socket.destroy();
  }

  /** A thread sends one frame with a name, and gets an archive. It notices a failure by the missing last entry. */
  private accept(socket: Socket, onDemand: OnDemand): void {
    const read = frameReader((_type, _number, name) => {
      pipeline(archiveOf(onDemand, name.toString()), socket).catch(() => socket.destroy());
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

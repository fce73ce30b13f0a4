/** The connections of leases, and the server at which their workers get their code and connect. */
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { bundleWorker } from '../../../framework/modules/shell/bundle.js';
import { PackageServer, type SharedPackages } from '../../../framework/modules/shell/package-server.js';
import { LiveProject, projectAt, projectRoute } from '../../../framework/modules/shell/project-view.js';
import type { ClientAddress } from '../../../framework/modules/worker/client-address.js';
import { frameReader, type SentFrame, writeFrames } from '../../../framework/modules/worker/frames.js';
import type { Project } from '../../../framework/modules/worker/project-wire.js';
import {
  type FileServer,
  notServed,
  type ServerPlace,
  startFileServer,
} from '../../../framework/task/shell/file-server.js';
import type { ModuleCode, ModuleTask } from '../../../modules/module-task.js';
import { pinOptions } from '../../../platform/tls/pinned.js';
import { pack } from '../../../protocol/codec/pack.js';
import type { Call } from '../call.js';
import { REAL_CLOCK } from '../clock.js';
import type { FunctionCode } from '../functions/function-code.js';
import type { Member, SentFunction } from '../functions/load-function.js';
import type { Lease, LeaseLink } from './lease.js';
import { Frame } from './lease-wire.js';
import { decodeValue, encodeValue } from '../../../framework/modules/worker/values.js';

/** Shorter leases have no TASK_RUNNING, which saves four messages. */
const RUNNING_AFTER_MS = 100;
/** After the end of its task, a connection that is silent for this time is closed. */
const DRAIN_MS = 1000;

class SocketLink implements LeaseLink {
  private socket: Socket | null = null;
  private isClosed = false;
  /** The SHA-256 of the bundles that the thread has. */
  private loaded = new Set<string>();
  private readonly numbers = new Map<Member, number>();
  private cancelDrain = (): void => undefined;

  constructor(
    private readonly lease: Lease,
    readonly data: Uint8Array,
    private readonly forget: () => void,
  ) {}

  accept(socket: Socket): void {
    this.forget();
    this.socket = socket;
    const read = frameReader((type, number, body) => {
      if (type === Frame.HELLO) this.loaded = new Set(decodeValue(body) as string[]);
      if (!this.isClosed) this.lease.received(type, number, body);
    });
    socket.on('data', (chunk: Buffer) => {
      try {
        read(chunk);
      } catch {
        this.close(); // the function has written to the socket, or there is no memory for a frame
      }
    });
    for (const event of ['error', 'end', 'close']) socket.on(event, () => this.close());
  }

  send(batch: readonly Call[]): boolean {
    const frames: SentFrame[] = [];
    let needsLoad = false;
    for (const {
      spec: { code },
      argument,
    } of batch) {
      const number = this.numbers.get(code.member) ?? this.numbers.size;
      if (number === this.numbers.size) {
        const { sha256, packages, member, source, project } = code;
        const sent: SentFunction = {
          sha256,
          packages,
          member,
          source,
          project,
          bytes: this.loaded.has(sha256) ? null : code.code,
        };
        needsLoad ||= sent.bytes !== null;
        this.loaded.add(sha256);
        this.numbers.set(member, number);
        frames.push([Frame.CODE, number, encodeValue(sent, 'code')]);
      }
      frames.push([Frame.CALL, number, argument]);
    }
    frames.push([Frame.RUN, needsLoad || batch.length > 1 || batch[0]!.spec.timeoutMs > 0 ? 1 : 0]);
    writeFrames(this.socket!, frames);
    return needsLoad;
  }

  updated(_status: unknown, hasEnded: boolean): void {
    if (hasEnded) this.drain();
  }

  private drain(): void {
    const { socket } = this;
    if (socket === null) return this.close();
    const { bytesRead } = socket;
    this.cancelDrain = REAL_CLOCK.after(DRAIN_MS, () => (socket.bytesRead > bytesRead ? this.drain() : this.close()));
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.cancelDrain();
    this.forget();
    this.socket?.destroy();
    this.lease.closed();
  }
}

export class LeaseServer {
  files: FileServer | undefined;
  private job: ModuleCode | undefined;
  private code: Uint8Array | undefined;
  /** The links whose workers have not connected, by their path, which is a secret. */
  private readonly expected = new Map<string, SocketLink>();
  /** The packages of the functions, by key. */
  private readonly packages = new Map<string, Promise<SharedPackages>>();
  private readonly packageServer = new PackageServer();
  private project: LiveProject | undefined;

  async start(place: ServerPlace): Promise<void> {
    const onUpgrade = (path: string): ((socket: Socket) => void) | undefined => {
      const link = this.expected.get(path);
      return link === undefined ? this.packageServer.onUpgrade(path) : (socket) => link.accept(socket);
    };
    this.files = await startFileServer({ ...place, onUpgrade }, [
      projectRoute(() => this.project),
      {
        method: 'GET',
        path: '/worker',
        handle: (exchange) => {
          if (this.code === undefined) throw notServed('code', 'worker');
          exchange.respond(200, { 'content-type': 'text/javascript; charset=utf-8' }, this.code);
        },
      },
    ]);
  }

  /** Needed before the first lease. A program that only runs commands does not start the bundler. */
  async prepare(): Promise<void> {
    const { sha256, code } = await bundleWorker('library/calls/leases/lease-worker');
    this.code = code;
    this.job = { name: 'lease', sha256, bytes: code.length, url: this.files!.secretUrlOf('/worker') };
  }

  /** Serves the packages of a function until the server closes. Throws MeteError INVALID_ARGUMENT. */
  sharePackages(code: FunctionCode): Promise<SharedPackages> {
    const { key } = code.packages;
    const shared = this.packages.get(key) ?? this.packageServer.share(this.files!, code);
    this.packages.set(key, shared);
    shared.catch(() => this.packages.delete(key));
    return shared;
  }

  /** Answers questions about the project of a function until the server closes. */
  projectOf({ packages, file }: FunctionCode): Project {
    return projectAt(this.files!, (this.project ??= new LiveProject()).add(packages, file));
  }

  async close(): Promise<void> {
    this.packageServer.close();
    await this.files?.close();
  }

  open(lease: Lease, memoryMb: number): void {
    const job = this.job!;
    const path = `/leases/${randomBytes(16).toString('hex')}`;
    const piece: ClientAddress = { url: new URL(path, job.url).href, ca: pinOptions(job.url).ca };
    const limits = { memoryMb, timeoutMs: 0 };
    // The result of a lease is small, so it is never uploaded.
    const resultUrl = piece.url;
    const task = { job, options: {}, piece, inputs: [], limits, resultUrl, runningAfterMs: RUNNING_AFTER_MS };
    const link = new SocketLink(lease, pack(task satisfies ModuleTask), () => this.expected.delete(path));
    this.expected.set(path, link);
    lease.attach(link);
  }
}

/**
 * HTTP pipelining with backpressure. A few requests of each connection are handled at a time, in order; further ones
 * are queued, and reading stops while any is queued. So a client is slowed down to the rate of its responses, and the
 * memory it can use is limited.
 *
 * Reading may stop within the headers of a request. Node counts that time as the client's delay; this module does not.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { startTimer } from '../../base/long-timer.js';
import { joinShortWrites } from './joined-writes.js';

/** Concurrent requests of a connection. */
const AT_A_TIME = 16;

interface Pipeline {
  /** Pending responses of requests that are being handled, in order. */
  readonly unanswered: ServerResponse[];
  /** Queued requests. */
  readonly waiting: (() => void)[];
  /** Number of received requests. */
  heads: number;
  /** The bytes that had arrived when the latest request began; null once the responses are joined. */
  bytesRead: number | null;
  /** Time since which reading was not paused. */
  readSinceMs: number;
  /** Reading was paused before. */
  isGuarded: boolean;
  readonly onAnswered: () => void;
}

export class Pipelines<Message extends IncomingMessage> {
  private readonly all = new WeakMap<Socket, Pipeline>();

  /** `headTimeoutMs`: timeout for the headers of a request. */
  constructor(
    private readonly headTimeoutMs: number,
    private readonly handle: (message: Message, response: ServerResponse) => void,
  ) {}

  /** Handles a request now or when it is its turn; never if the connection closes before. */
  enter(message: Message, response: ServerResponse): void {
    const { socket } = message;
    const pipeline = this.all.get(socket) ?? this.add(socket);
    const { unanswered, waiting } = pipeline;
    pipeline.heads++;
    if (pipeline.bytesRead !== null) joinIfPipelined(socket, pipeline);

    if (waiting.length === 0 && unanswered.length < AT_A_TIME) this.start(pipeline, message, response);
    else if (waiting.push(() => this.start(pipeline, message, response)) === 1) pauseReading(socket, pipeline);
  }

  private add(socket: Socket): Pipeline {
    const pipeline: Pipeline = {
      unanswered: [],
      waiting: [],
      heads: 0,
      bytesRead: 0,
      readSinceMs: -Infinity,
      isGuarded: false,
      onAnswered: () => answered(socket, pipeline),
    };
    this.all.set(socket, pipeline);
    return pipeline;
  }

  private start(pipeline: Pipeline, message: Message, response: ServerResponse): void {
    pipeline.unanswered.push(response);
    response.on('close', pipeline.onAnswered);
    this.handle(message, response);
  }

  /** An upgrade request was received. */
  upgraded(socket: Socket): void {
    const pipeline = this.all.get(socket);
    if (pipeline !== undefined) pipeline.heads++;
  }

  /** Whether a response has started, so that no error response can be sent. */
  isAnswering(socket: Socket): boolean {
    return this.all.get(socket)?.unanswered[0]?.headersSent === true;
  }

  /**
   * The headers of a request took too long: calls back if that is the client's fault. After a pause the client has the
   * full time again.
   */
  headIsLate(socket: Socket, cutOff: () => void): void {
    const pipeline = this.all.get(socket);
    if (pipeline === undefined) return cutOff();
    const { heads, waiting, readSinceMs } = pipeline;
    const readMs = waiting.length > 0 ? 0 : performance.now() - readSinceMs;
    if (readMs >= this.headTimeoutMs) return cutOff();
    const again = (): void => {
      if (pipeline.heads === heads && !socket.destroyed) this.headIsLate(socket, cutOff);
    };
    startTimer(again, Math.ceil(this.headTimeoutMs - readMs)).unref();
  }
}

/** If two requests arrive in one read, the client does not wait for each response, so these may go out together. */
function joinIfPipelined(socket: Socket, pipeline: Pipeline): void {
  const { bytesRead } = socket;
  const isPipelined = bytesRead === pipeline.bytesRead;

  pipeline.bytesRead = isPipelined ? null : bytesRead;
  if (isPipelined) joinShortWrites(socket);
}

/** The first pending response was sent, or the connection closed. */
function answered(socket: Socket, pipeline: Pipeline): void {
  const { unanswered, waiting } = pipeline;
  unanswered.shift();
  if (waiting.length === 0) return;
  if (!socket.writable) {
    waiting.length = 0;
    return;
  }
  waiting.shift()!();
  if (waiting.length > 0) return;
  pipeline.readSinceMs = performance.now();
  socket.resume();
}

function pauseReading(socket: Socket, pipeline: Pipeline): void {
  stopReading(socket);
  if (pipeline.isGuarded) return;
  pipeline.isGuarded = true;
  // Node resumes reading after each request and when a body is read.
  socket.on('resume', () => {
    if (pipeline.waiting.length > 0) stopReading(socket);
  });
}

/**
 * Node's server stops reading at the event 'pause'. A stream that is already paused does not emit it again, although
 * Node may have resumed reading meanwhile: 'resume' is emitted one tick after the call.
 */
function stopReading(socket: Socket): void {
  if (socket.readableFlowing === false) socket.emit('pause');
  else socket.pause();
}

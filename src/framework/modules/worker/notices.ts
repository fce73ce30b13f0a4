/** What hooks report to the thread of their call, from that thread or from one that it has started. */
import { channel } from 'node:diagnostics_channel';
import {
  BroadcastChannel,
  getEnvironmentData,
  type MessagePort,
  receiveMessageOnPort,
  setEnvironmentData,
} from 'node:worker_threads';

/** A use of a file that may give another result than on the client. */
export type FileNotice =
  | {
      readonly kind: 'missing-env';
      readonly path: string;
      readonly fromWorkingDirectory: string;
      /** The names of the variables that the thread has. */
      readonly variables: readonly string[];
    }
  | { readonly kind: 'unsent-file'; readonly path: string; readonly fingerprint: string; readonly readMs: number }
  | { readonly kind: 'copied-folder' };

/** The executor names the thread of a call in this variable. Threads with variables of their own inherit it as data. */
const THREAD = 'METE_THREAD';
const CALL_THREAD = process.env[THREAD] ?? (getEnvironmentData(THREAD) as string | undefined) ?? '';

interface Subscription {
  /** Delivers the notices of other threads that the event loop has not delivered yet. */
  readonly flush: () => void;
  readonly end: () => void;
}

class Notices<T> {
  private readonly name: string;

  constructor(subject: string) {
    this.name = `mete.${subject}.${CALL_THREAD}`;
  }

  post(notice: T): void {
    // Code may block its thread, which would receive a broadcast only afterwards.
    if (channel(this.name).hasSubscribers) return channel(this.name).publish(notice);

    const ofOthers = new BroadcastChannel(this.name);
    ofOthers.postMessage(notice);
    ofOthers.close();
  }

  subscribe(listener: (notice: T) => void): Subscription {
    setEnvironmentData(THREAD, CALL_THREAD);

    const receive = (notice: unknown): void => listener(notice as T);
    const ofThisThread = channel(this.name);
    const ofOthers = new BroadcastChannel(this.name);
    ofOthers.onmessage = (event: unknown): void => receive((event as { data: unknown }).data);
    ofThisThread.subscribe(receive);

    const flush = (): void => {
      for (;;) {
        // Node accepts a BroadcastChannel here, but its types do not.
        const waiting = receiveMessageOnPort(ofOthers as unknown as MessagePort);
        if (waiting === undefined) return;
        receive(waiting.message);
      }
    };
    const end = (): void => {
      flush();
      ofOthers.close();
      ofThisThread.unsubscribe(receive);
    };
    return { flush, end };
  }
}

/**
 * Null: a fetch on demand begins. Else it has ended after so many milliseconds. The client may be paused, so that wait
 * must not count toward the timeout of the call.
 */
export const FETCH_NOTICES = new Notices<number | null>('fetch');

export const FILE_NOTICES = new Notices<FileNotice>('file');

/**
 * Reports that code waits for a package on demand to the thread of its call. The client may be paused, so that wait must
 * not count toward the timeout of the call.
 */
import { channel } from 'node:diagnostics_channel';
import { BroadcastChannel } from 'node:worker_threads';

/** Null: a fetch begins. Else it has ended after so many milliseconds. */
type Notice = number | null;

/** The thread of a call has this variable from its executor, and the threads that it starts inherit it. */
const NAME = `mete.fetch.${process.env['METE_THREAD'] ?? ''}`;
const ofThisThread = channel(NAME);

export function postFetchNotice(notice: Notice): void {
  // A fetch blocks its thread, which would receive a broadcast only afterwards.
  if (ofThisThread.hasSubscribers) return ofThisThread.publish(notice);

  const ofOthers = new BroadcastChannel(NAME);
  ofOthers.postMessage(notice);
  ofOthers.close();
}

/** The result ends the subscription. */
export function onFetchNotice(listener: (notice: Notice) => void): () => void {
  const receive = (notice: unknown): void => listener(notice as Notice);
  const ofOthers = new BroadcastChannel(NAME);
  ofOthers.onmessage = (event: unknown): void => receive((event as { data: unknown }).data);
  ofThisThread.subscribe(receive);

  return () => {
    ofOthers.close();
    ofThisThread.unsubscribe(receive);
  };
}

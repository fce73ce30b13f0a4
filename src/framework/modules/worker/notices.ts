/** What hooks report to the thread of their call, from that thread or from one that it has started. */
import { channel } from 'node:diagnostics_channel';
import { BroadcastChannel, getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

/** The executor names the thread of a call in this variable. Threads with variables of their own inherit it as data. */
const THREAD = 'METE_THREAD';
const CALL_THREAD = process.env[THREAD] ?? (getEnvironmentData(THREAD) as string | undefined) ?? '';

const NAME = `mete.fetch.${CALL_THREAD}`;

/**
 * Null: a wait for the client begins. Else it has ended after so many milliseconds. The client may be paused, so that
 * wait must not count toward the timeout of the call.
 */
type Wait = number | null;

export function reportWait(wait: Wait): void {
  // Code may block its thread, which would receive a broadcast only afterwards.
  if (channel(NAME).hasSubscribers) return channel(NAME).publish(wait);

  const ofOthers = new BroadcastChannel(NAME);
  ofOthers.postMessage(wait);
  ofOthers.close();
}

/** Returns the function that ends the subscription. */
export function onWait(listener: (wait: Wait) => void): () => void {
  setEnvironmentData(THREAD, CALL_THREAD);

  const receive = (wait: unknown): void => listener(wait as Wait);
  const ofThisThread = channel(NAME);
  const ofOthers = new BroadcastChannel(NAME);
  ofOthers.onmessage = (event: unknown): void => receive((event as { data: unknown }).data);
  ofThisThread.subscribe(receive);

  return () => {
    ofOthers.close();
    ofThisThread.unsubscribe(receive);
  };
}

/** Passwords that the user has entered for agents. Each tab keeps its own, until it is closed or the user signs out. */
import { CHANGED } from './http-client.js';

const PREFIX = 'agent ';

/** Reaches the other tabs of this web UI, which share the session of the master. */
const signOuts = new BroadcastChannel('mete-sign-out');

/** The value of the Authorization header for the agent at an address; null if the user has entered none. */
export function passwordFor(address: string): string | null {
  return sessionStorage.getItem(PREFIX + address);
}

export function keepPassword(address: string, authorization: string): void {
  sessionStorage.setItem(PREFIX + address, authorization);
}

function forgetOwn(): void {
  for (const key of Object.keys(sessionStorage)) if (key.startsWith(PREFIX)) sessionStorage.removeItem(key);
  dispatchEvent(new Event(CHANGED));
}

signOuts.addEventListener('message', forgetOwn);

/** Forgets the passwords in all tabs, and refreshes their pages. */
export function forgetPasswords(): void {
  forgetOwn();
  signOuts.postMessage(null);
}

/** Asks the caller about its project. The functions of `fs` cannot wait for a promise, so another thread sends the request. */
import type * as Https from 'node:https';
import threads, { type MessagePort } from 'node:worker_threads';
import type { ClientAddress } from './client-address.js';
import { reportWait } from './notices.js';
import type { Answer, Question } from './project-wire.js';

interface Line {
  readonly port: MessagePort;
  readonly answered: Int32Array;
}

/** The status is 0 if the request has failed. */
type Response = readonly [status: number, text: string];

/** The class without the hooks. */
const { Worker } = threads;

/** A longer wait means that the caller is paused, which must not count toward the timeout of a call. */
const PROMPT_MS = 50;

let line: Line | undefined;

/** The other thread gets this function as text, so it uses no outer names. */
function relay(load: (name: string) => unknown, { port, answered }: Line): void {
  const respond = (...response: Response): void => {
    port.postMessage(response);
    Atomics.store(answered, 0, 1);
    Atomics.notify(answered, 0);
  };

  // Node 26 reuses a connection only if its pool has the check of the certificate.
  let pinned: Https.Agent | undefined;
  const send = ({ url, ca }: ClientAddress, body: string): void => {
    const { Agent, request } = load(ca === undefined ? 'node:http' : 'node:https') as typeof Https;
    const pin =
      ca === undefined
        ? {}
        : { ca, agent: (pinned ??= new Agent({ keepAlive: true, checkServerIdentity: () => undefined })) };
    const sent = request(url, { method: 'POST', timeout: 0, ...pin }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part: string) => (text += part));
      response.on('error', ({ message }) => respond(0, message)).on('end', () => respond(response.statusCode!, text));
    });

    // The caller may have closed an idle connection just now.
    sent.on('error', ({ message }) => (sent.reusedSocket ? send({ url, ca }, body) : respond(0, message)));
    sent.end(body);
  };
  port.on('message', ([address, body]: [ClientAddress, string]) => send(address, body));
}

function openLine(): Line {
  const { port1, port2: port } = new threads.MessageChannel();
  const answered = new Int32Array(new SharedArrayBuffer(4));
  const code = `(${String(relay)})(require, require('node:worker_threads').workerData)`;

  // The user's preloads have no part in this, and their failure would leave the call waiting.
  const options = { eval: true, workerData: { port, answered }, transferList: [port], execArgv: [], env: {} };
  new Worker(code, options).unref();
  return { port: port1, answered };
}

/** Blocks. Null: the path is not of the project, or is ignored. Throws Error. */
export function askCaller(address: ClientAddress, question: Question): Answer | null {
  const { port, answered } = (line ??= openLine());
  const startMs = performance.now();
  Atomics.store(answered, 0, 0);
  port.postMessage([address, JSON.stringify(question)]);

  if (Atomics.wait(answered, 0, 0, PROMPT_MS) === 'timed-out') {
    reportWait(null);
    Atomics.wait(answered, 0, 0);
    reportWait(performance.now() - startMs);
  }

  const [status, text] = threads.receiveMessageOnPort(port)!.message as Response;
  if (status !== 200) throw new Error(text);
  return JSON.parse(text) as Answer | null;
}

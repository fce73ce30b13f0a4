/**
 * HTTP requests to masters and agents. Errors are classified by what the user can do about them. URLs are relative to
 * the page, so that it works behind a proxy with a path prefix.
 */

export type ErrorKind =
  /** 401: authentication is required. */
  | 'unauthorized'
  /** 403: not authorized. */
  | 'forbidden'
  /** 404: not found. */
  | 'notFound'
  /** 503: no leader, or it is still recovering. 429: too many requests. */
  | 'unavailable'
  /** A redirect: another master is the leader. */
  | 'redirected'
  /** No response, or a proxy has got none. */
  | 'unreachable'
  | 'other';

/** Its message consists of whole sentences. */
export class RequestError extends Error {
  /** Of `unauthorized`: a later request may succeed without a sign-in. */
  mayPass = false;

  constructor(
    readonly kind: ErrorKind,
    text: string,
  ) {
    super(text);
  }
}

/** Whether the same request may succeed a moment later. */
export function isTemporary({ kind }: RequestError): boolean {
  return kind === 'unreachable' || kind === 'unavailable' || kind === 'redirected';
}

const ERROR_KINDS: Readonly<Record<number, ErrorKind>> = {
  401: 'unauthorized',
  403: 'forbidden',
  404: 'notFound',
  429: 'unavailable',
  502: 'unreachable',
  503: 'unavailable',
  504: 'unreachable',
};

/** For responses that have only a status, or the page of a proxy. */
const SENTENCES: Readonly<Record<ErrorKind, string>> = {
  unauthorized: 'You must sign in first.',
  forbidden: 'You are not authorized to do this.',
  notFound: 'It was not found, and may have been removed.',
  unavailable: 'The server is not available now.',
  redirected: 'Another master is the leader now.',
  unreachable: 'The server does not respond.',
  other: 'The server has failed to answer the request.',
};

/** What precedes a message for the sake of programs: `403 Forbidden.` or `INVALID_ARGUMENT:`. */
const CODE = /^(?:\d{3}(?: [A-Z][a-z]+)+[.:]?|[A-Z_]{5,}:)\s*/;

/** Turns a clause of the master or of an agent into a sentence. */
export function sentence(clause: string): string {
  return clause.charAt(0).toUpperCase() + clause.slice(1) + (/[.?!]$/.test(clause) ? '' : '.');
}

function errorOf(kind: ErrorKind): RequestError {
  return new RequestError(kind, SENTENCES[kind]);
}

async function refusalIn(response: Response): Promise<RequestError> {
  const { status, headers } = response;
  const kind = ERROR_KINDS[status] ?? 'other';
  const isText = headers.get('content-type')?.startsWith('text/plain') === true;
  const message = isText ? (await response.text().catch(() => '')).trim().replace(CODE, '') : '';
  return message === '' ? errorOf(kind) : new RequestError(kind, sentence(message));
}

/** Request timeout. */
const TIMEOUT_MS = 60_000;

/**
 * Marks requests to the server of this page, which accepts its session cookie only with it. Pages of other origins
 * cannot add it.
 */
const UI_HEADER = { 'x-mete-ui': '1' };

async function send(url: string, { headers: given, ...options }: RequestInit): Promise<Response> {
  const isOwn = !/^https?:/.test(url);
  const headers = { ...(given as Record<string, string> | undefined), ...(isOwn ? UI_HEADER : {}) };
  let response: Response;
  try {
    // Do not follow redirects: the same-origin policy blocks responses of another master.
    response = await fetch(url, { redirect: 'manual', signal: AbortSignal.timeout(TIMEOUT_MS), headers, ...options });
  } catch {
    throw errorOf('unreachable');
  }
  if (response.type === 'opaqueredirect') throw errorOf('redirected');
  if (!response.ok) throw await refusalIn(response);
  return response;
}

function incomplete(): never {
  throw new RequestError('unreachable', 'The connection ended before the response was complete.');
}

/** Requests JSON. Throws RequestError. */
export async function requestJson<T>(url: string, options: RequestInit = {}): Promise<T> {
  const response = await send(url, options);
  return (await response.json().catch(incomplete)) as T;
}

/** For the code that the command line shares, whose paths begin with a slash. Throws RequestError. */
export function readMaster(path: string): Promise<unknown> {
  return requestJson(path.slice(1));
}

export function isNotFound(error: unknown): boolean {
  return error instanceof RequestError && error.kind === 'notFound';
}

/** Requests bytes `from` (inclusive) to `to` (exclusive) of a file. Throws RequestError. */
export async function requestBytes(
  url: string,
  from: number,
  to: number,
  headers: HeadersInit = {},
): Promise<Uint8Array> {
  const response = await send(url, { headers: { ...headers, range: `bytes=${from}-${to - 1}` } });
  return new Uint8Array(await response.arrayBuffer().catch(incomplete));
}

/** Requests a whole file, which may take long. Throws RequestError. */
export async function requestFile(url: string, headers: HeadersInit = {}): Promise<Blob> {
  const response = await send(url, { headers, signal: null });
  return response.blob().catch(incomplete);
}

/** Event after a change, on which pages refresh at once. */
export const CHANGED = 'mete-changed';

/** Signs in or out, and refreshes the page. Throws RequestError. */
export async function changeSession(credential: { principal: string; secret: string } | null): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  if (credential === null) await send('session', { method: 'DELETE' });
  else await send('session', { method: 'POST', headers, body: JSON.stringify(credential) });
  dispatchEvent(new Event(CHANGED));
}

/** The options of a POST request with a form, or else with JSON. */
export function posting(body: object): RequestInit {
  const isForm = body instanceof URLSearchParams;
  const headers = { 'content-type': isForm ? 'application/x-www-form-urlencoded' : 'application/json' };
  return { method: 'POST', headers, body: isForm ? String(body) : JSON.stringify(body) };
}

/** Whether the master may have stored a change although its request has failed. One that shuts down responds with 503. */
export function isUncertain({ kind }: RequestError): boolean {
  return kind === 'unreachable' || kind === 'unavailable';
}

/**
 * Sends a change to the master, and refreshes the page; or goes to `nextPage`, if the change removes what the page
 * shows. It never repeats the request. Throws RequestError with the response of the master.
 */
export async function requestChange(url: string, body: object, nextPage?: string): Promise<void> {
  await send(url, posting(body)).catch((error: RequestError) => {
    if (!isUncertain(error)) throw error;
    throw new RequestError(error.kind, `${error.message} The change may have been made; check before you repeat it.`);
  });
  if (nextPage === undefined) dispatchEvent(new Event(CHANGED));
  else location.hash = nextPage;
}

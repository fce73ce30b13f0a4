/** The HTTP API of the file store (docs/internals/file-store.md). Clients upload as principals; agents have tickets. */
import { memberKind } from '../../../authorizer/authorizer.js';
import { aclDenial } from '../../../base/error-facts.js';
import { ERRORS, invalid, MeteError } from '../../../base/errors.js';
import type { Exchange } from '../../../base/exchange.js';
import { MIB } from '../../../base/size.js';
import type { MasterState } from '../../../master/core/state.js';
import { isLeading, type LeadershipStatus } from '../../../master/shell/leadership-status.js';
import { type Access, authenticatePrincipal, REFUSED } from '../../../platform/http/access.js';
import { readBody, readJson } from '../../../platform/http/body.js';
import { createDrain, IDLE_TIMEOUT_MS } from '../../../platform/http/drain.js';
import { respondJson, respondRejection, respondText } from '../../../platform/http/responses.js';
import type { PathParameters, Route } from '../../../platform/http/router.js';
import { spaceOf } from '../../../platform/storage/objects/object-backend.js';
import {
  DIGEST,
  isPart,
  MAX_OBJECT_BYTES,
  type Part,
  printStoreUri,
  type StoreStatus,
  TICKET_HEADER,
} from '../../../protocol/file-store.js';
import type { FileStore } from './file-store.js';

const NO_STORE = {
  reason: 'the masters have standbys, but no file store that they share',
  hint: 'start the masters with --store FOLDER or --store s3://BUCKET',
};

export interface StoreRouteOptions {
  readonly state: MasterState;
  readonly access: Access;
  readonly leadershipStatus: () => LeadershipStatus;
  /** Null: the master has none. */
  readonly store: FileStore | null;
}

/** Throws MeteError INVALID_ARGUMENT for a master without a store. */
export function requireStore(store: FileStore | null, digest?: string): FileStore {
  if (store === null) throw invalid('files', digest, NO_STORE.reason, NO_STORE.hint);
  return store;
}

function digestIn(text = ''): string {
  if (DIGEST.test(text)) return text;
  throw invalid('digest', text, 'it is not a digest', 'write sha256: and 64 hexadecimal digits in lower case');
}

async function partsIn(exchange: Exchange): Promise<Part[]> {
  const { parts } = ((await readJson(exchange, MIB)) ?? {}) as { readonly parts?: unknown };
  if (Array.isArray(parts) && parts.every(isPart)) return parts;
  throw invalid('parts', parts, 'it is not a list of parts', 'send {"parts": [[DIGEST, BYTES]]}');
}

function statusOf({ store }: StoreRouteOptions): StoreStatus {
  return { unavailable: store === null ? NO_STORE : null, quota_bytes: store?.quotaBytes ?? 0 };
}

/** Clients repeat the errors of the store as their own, so they get the parts of the message. */
function respondStoreError(exchange: Exchange, error: unknown): void {
  if (!(error instanceof MeteError) || error.code === 'UNAVAILABLE') throw error;

  const { code, message, field, value, reason, hint } = error;
  const facts = { field, ...(typeof value === 'string' ? { value } : {}), cause: reason, hint };
  respondRejection(exchange, ERRORS[code].httpStatus, { message, facts });
}

/** Returns the response. */
type Write = (store: FileStore, space: string, exchange: Exchange, parameters: PathParameters) => Promise<object>;

const WRITES: Readonly<Record<string, Write>> = {
  '/store/missing': async (store, space, exchange) => ({
    missing: await store.missing(space, await partsIn(exchange)),
  }),
  '/store/objects/:digest': async (store, space, exchange, { digest }) => {
    await store.put(space, digestIn(digest), await readBody(exchange, MAX_OBJECT_BYTES));
    return {};
  },
  '/store/contents/:digest': async (store, space, _exchange, parameters) => {
    const digest = digestIn(parameters['digest']);
    return { uri: printStoreUri({ digest, grant: await store.confirm(space, digest) }) };
  },
};

function writeRoute({ access, leadershipStatus, state, store }: StoreRouteOptions, path: string, write: Write): Route {
  return {
    method: 'POST',
    path,
    async handle(exchange, parameters) {
      const principal = authenticatePrincipal(access, exchange, 'readwrite');
      if (principal === REFUSED || !isLeading(exchange, leadershipStatus())) return;
      if (principal === null && state.settings.authenticateFrameworks) {
        const message = 'Uploads need an authenticated client, as frameworks do';
        return respondRejection(exchange, 403, { message, facts: { kind: 'PRINCIPAL_REQUIRED' } });
      }

      if (memberKind(access.authorizer, principal) === 'reader') {
        const message = `${principal} is a reader, and may upload no files`;
        return respondRejection(exchange, 403, aclDenial(message, 'register_frameworks', principal));
      }

      try {
        respondJson(exchange, await write(requireStore(store), spaceOf(principal), exchange, parameters));
      } catch (error) {
        respondStoreError(exchange, error);
      }
    },
  };
}

/** The response has no length, so the client notices when it is cut off after the last byte. */
async function sendPieces(exchange: Exchange, pieces: AsyncIterable<Uint8Array>): Promise<void> {
  const stream = exchange.stream(200, { 'content-type': 'application/octet-stream' });
  const drain = createDrain(stream, IDLE_TIMEOUT_MS);
  let isGone = false;
  exchange.onAborted(() => {
    isGone = true;
    drain.wake();
  });

  try {
    for await (const piece of pieces) {
      if (!stream.write(piece) && stream.bufferedBytes > 0 && !isGone) await drain.wait();
      if (isGone) return;
    }
    stream.end();
  } catch {
    // The next request of the agent gets the reason, unless the fault has passed.
    stream.destroy();
  }
}

function readRoute({ leadershipStatus, store }: StoreRouteOptions): Route {
  return {
    method: 'GET',
    path: '/store/contents/:digest/:object',
    async handle(exchange, { digest: content, object }) {
      if (!isLeading(exchange, leadershipStatus())) return;

      const [space, ticket] = exchange.request.headers[TICKET_HEADER]?.split(':') ?? [];
      if (space === undefined || ticket === undefined) return respondText(exchange, 403, '403 Forbidden.');

      try {
        const pieces = await requireStore(store).read({ space, ticket }, digestIn(content), digestIn(object));
        exchange.admit?.();
        await sendPieces(exchange, pieces);
      } catch (error) {
        respondStoreError(exchange, error);
      }
    },
  };
}

export function storeRoutes(options: StoreRouteOptions): Route[] {
  const status: Route = {
    method: 'GET',
    path: '/store',
    handle(exchange) {
      const principal = authenticatePrincipal(options.access, exchange, 'readonly');
      if (principal === REFUSED || !isLeading(exchange, options.leadershipStatus())) return;
      respondJson(exchange, statusOf(options));
    },
  };

  const writes = Object.entries(WRITES).map(([path, write]) => writeRoute(options, path, write));
  return [status, ...writes, readRoute(options)];
}

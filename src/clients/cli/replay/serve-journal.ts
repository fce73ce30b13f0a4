/**
 * `mete replay --serve`: the web UI and the reads of a master, at any event of its journal. `GET /journal` describes
 * the current event, `POST /journal` moves to another one.
 */
import { join } from 'node:path';
import { invalid } from '../../../base/errors.js';
import { packageFolder } from '../../../base/package-folder.js';
import type { EngineFactory } from '../../../allocator/engine/engine.js';
import type { Exchange, ExchangeHandler } from '../../../base/exchange.js';
import { atMost } from '../../../base/wait.js';
import { createAccess } from '../../../platform/http/access.js';
import { readBody } from '../../../platform/http/body.js';
import { isPublicPath } from '../../../platform/http/endpoints.js';
import { parseJsonBody } from '../../../platform/http/json-body.js';
import { respondJson } from '../../../platform/http/responses.js';
import { createRouter, type Route } from '../../../platform/http/router.js';
import { withSameOrigin } from '../../../platform/http/same-origin.js';
import { SharedReads } from '../../../platform/http/shared-reads.js';
import { createFiles, fixedRoots } from '../../../platform/http/virtual-files.js';
import { webRoutes } from '../../../platform/http/web-routes.js';
import type { MasterEvent } from '../../../master/core/events.js';
import { viewMetrics } from '../../../master/core/views/index.js';
import { STANDALONE } from '../../../master/shell/leadership-status.js';
import { readRoutes } from '../../../master/shell/routes-read.js';
import type { JournalEventJson } from '../../../protocol/master-responses.js';
import { openJournal } from '../../../platform/runner/journal-reader.js';
import { openReplay } from '../../../sim/replay/journal-replay.js';
import { createLoggingLevel } from '../../../platform/telemetry/logging-level.js';
import { chooseTransport } from '../../../platform/transport/choose-transport.js';
import { hostPort } from '../../../platform/transport/transport.js';
import type { Daemon } from '../../../daemon/lifecycle.js';
import { type JournalExtent, JournalPosition, measureJournal, type Target } from './journal-position.js';

export interface JournalServerOptions {
  readonly path: string;
  readonly engine: EngineFactory;
  readonly host: string;
  readonly port: number;
  /** Everyone who reaches the port may read; otherwise only this account and root, on this machine. */
  readonly insecure?: boolean;
}

const MAX_BODY_BYTES = 4096;

/** Responses wait this long for a move. A longer one continues after them, and `is_moving` is true. */
const MAX_WAIT_MS = 1_000;

/** Long descriptions are cut: a single event can change thousands of tasks. */
const MAX_LINES = 200;

function describe(position: JournalPosition, { events, startMs, endMs }: JournalExtent): JournalEventJson {
  const { event, lines, replay, isMoving } = position;
  const more = lines.length > MAX_LINES ? [`… and ${lines.length - MAX_LINES} more lines`] : [];
  return {
    event,
    events,
    is_moving: isMoving,
    time: replay.state.nowMs / 1000,
    start_time: startMs / 1000,
    end_time: endMs / 1000,
    lines: [...lines.slice(0, MAX_LINES), ...more],
  };
}

/** Parses `{"event": 12}`, `{"time": 1797793163.8}` or `{"next": "change"}`. Throws MeteError (INVALID_ARGUMENT). */
function targetIn(body: Uint8Array, { events, startMs, endMs }: JournalExtent): Target {
  const value = parseJsonBody(body) as { event?: unknown; time?: unknown; next?: unknown } | null;
  const { event, time, next } = value ?? {};
  const within = (wanted: number, from: number, to: number): number => Math.min(to, Math.max(from, wanted));
  if (Number.isInteger(event)) return { event: within(event as number, 1, events) };
  if (Number.isFinite(time)) return { atMs: within(Math.round(1000 * (time as number)), startMs, endMs) };
  if (next === 'offers' || next === 'change') return { next };
  throw invalid('body', value, 'it has no target', 'send {"event": 12}, {"time": SECONDS} or {"next": "change"}');
}

/** Serves the current state. Going back creates a new state, and so new routes. */
function handlerOf(position: JournalPosition, extent: JournalExtent): ExchangeHandler {
  const ofJournal: Route[] = [
    { method: 'GET', path: '/journal', handle: (exchange) => respondJson(exchange, describe(position, extent)) },
    {
      method: 'POST',
      path: '/journal',
      async handle(exchange) {
        const moved = position.move(targetIn(await readBody(exchange, MAX_BODY_BYTES), extent));
        await atMost(MAX_WAIT_MS, moved);
        respondJson(exchange, describe(position, extent));
      },
    },
    ...webRoutes(join(packageFolder(), 'dist/ui'), () => true),
  ];
  const access = createAccess({});
  const routesOf = ({ replay, recentUse }: JournalPosition): ExchangeHandler => {
    const { state, header } = replay;
    const nowMs = (): number => state.nowMs;
    const metrics = () => viewMetrics(state, nowMs());
    const level = createLoggingLevel(() => undefined);
    const context = {
      state,
      access,
      metrics,
      files: createFiles(fixedRoots(new Map())),
      level,
      sharedReads: new SharedReads(),
    };
    const routes = readRoutes({
      context,
      leadershipStatus: STANDALONE,
      quickMetrics: () => ({}),
      nowMs,
      version: header.program,
      recentUse,
      journal: () => ({ event: position.event, events: extent.events }),
    });
    // The recorded master may still run at the address of /redirect.
    return createRouter([...ofJournal, ...routes.filter(({ path }) => path !== '/redirect')]);
  };
  let current = position.replay;
  let handle = routesOf(position);
  const serve = (exchange: Exchange): void => {
    if (current !== position.replay) [current, handle] = [position.replay, routesOf(position)];
    handle(exchange);
  };
  return (exchange: Exchange) => {
    // A page would miss what does not exist yet on the way.
    if (!position.isMoving || exchange.request.path === '/journal') serve(exchange);
    else void atMost(MAX_WAIT_MS, position.moved()).then(() => serve(exchange));
  };
}

/** Throws MeteError: INVALID_JOURNAL, ADDRESS_IN_USE. */
export async function startJournalServer({
  path,
  engine,
  host,
  port,
  insecure = false,
}: JournalServerOptions): Promise<Daemon & { readonly position: JournalPosition }> {
  const reader = openJournal<MasterEvent>(path);
  const extent = await measureJournal(reader).finally(() => reader.close());
  const position = new JournalPosition(() => openReplay(path, engine));
  await position.move({ event: 1 });
  const { transport } = await chooseTransport();
  const handle = handlerOf(position, extent);
  const access = createAccess({ isClosed: !insecure });
  const onExchange = withSameOrigin((exchange) => {
    if (isPublicPath(exchange.request.path) || access.admitsPeer(exchange)) handle(exchange);
  });
  const listener = await transport.listen({ host, port, trustsOwner: ({ isOperator }) => isOperator, onExchange });
  return {
    address: hostPort(host, listener.port),
    position,
    async close() {
      await listener.close('the replay ends');
      position.close();
    },
  };
}

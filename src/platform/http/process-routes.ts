/**
 * Endpoints of every Mesos process, inherited from libprocess: system statistics, logging level, help, profilers (not
 * available here; the responses say so) and processes.
 */
import { parseDuration } from '../../base/duration.js';
import type { Exchange } from '../../base/exchange.js';
import { respondText } from './responses.js';
import { respondPieces } from './json-stream.js';
import { numify } from './query-number.js';
import type { RequestAudit } from './request-audit.js';
import type { Route } from './router.js';

/** The logging level as a number, as in Mesos. */
export interface Level {
  readonly current: number;
  /** Returns null or an error text. */
  set(level: number, durationMs: number): string | null;
}

export interface ProcessRoutesOptions {
  /** Metrics of the machine and the process by name: `system/…` and others. */
  readonly metrics: () => Readonly<Record<string, number>>;
  readonly level: Level;
  /** Authorize reads and changes of the logging level; they send the response to rejected requests. */
  readonly mayRead: (exchange: Exchange) => boolean;
  readonly mayToggle: (exchange: Exchange) => boolean;
  /** The same for endpoints that Mesos serves without authentication. */
  readonly isPeer: (exchange: Exchange) => boolean;
  readonly audit: RequestAudit;
  /** The ID of the process in Mesos: `master`, `slave(1)`. */
  readonly id: string;
  /** The endpoints of the process, without the ID. */
  readonly paths: readonly string[];
}

/** Names in /system/stats.json and their metrics. */
const STATS: readonly (readonly [name: string, metric: string])[] = [
  ['avg_load_1min', 'system/load_1min'],
  ['avg_load_5min', 'system/load_5min'],
  ['avg_load_15min', 'system/load_15min'],
  ['cpus_total', 'system/cpus_total'],
  ['mem_total_bytes', 'system/mem_total_bytes'],
  ['mem_free_bytes', 'system/mem_free_bytes'],
];

function toggle(exchange: Exchange, level: Level): void {
  const query = new URLSearchParams(exchange.request.query);
  const wanted = query.get('level');
  const duration = query.get('duration');
  const respondInvalid = (text: string): void => respondText(exchange, 400, text);
  if (wanted === null && duration === null) return respondText(exchange, 200, `${level.current}\n`);
  if (duration === null) return respondInvalid("Expecting 'duration=value' in query.\n");
  if (wanted === null) return respondInvalid("Expecting 'level=value' in query.\n");
  const number = numify(wanted);
  if (number === null) return respondInvalid(`Failed to convert '${wanted}' to number.\n`);
  if (number < 0) return respondInvalid(`Invalid level '${number}'.\n`);
  const durationMs = parseDuration(duration);
  if (durationMs === null) return respondInvalid(`Invalid duration '${duration}'.\n`);
  level.set(number, durationMs);
  respondText(exchange, 200, '');
}

function help({ id, paths }: ProcessRoutesOptions, exchange: Exchange, rest: string): void {
  const [process = '', ...name] = rest.split('/').filter((part) => part !== '');
  const wanted = `/${[process, ...name].join('/')}`;
  if (process !== '' && process !== id) return respondText(exchange, 400, `No help available for '${wanted}'.\n`);
  const line = (path: string): string => `> [${path}][${path}]\n`;
  if (process === '') return respondText(exchange, 200, `## HELP\n${line(`/${id}`)}`);
  const path = `/${name.join('/')}`;
  if (name.length === 0) {
    return respondText(exchange, 200, `## \`/${id}\` ##\n${paths.map((of) => line(`/${id}${of}`)).join('')}`);
  }
  if (paths.includes(path)) return respondText(exchange, 200, `### USAGE ###\n>        /${id}${path}\n`);
  respondText(exchange, 400, `No help available for '${wanted}'.\n`);
}

const NO_PROFILER =
  "The profiler is not enabled. Start the process with Node's flag --cpu-prof, or with --inspect, to profile it.\n";
const NO_HEAP_PROFILER =
  "The memory profiler is not available. Start the process with Node's flag --heap-prof, or with --inspect.\n";

/** Endpoints that are not available, with their error texts. */
const REFUSALS: readonly (readonly [path: string, text: string])[] = [
  ['/profiler/start', NO_PROFILER],
  ['/profiler/stop', NO_PROFILER],
  ['/memory-profiler/*', NO_HEAP_PROFILER],
];

/** The routes of a process; as in Mesos, only at the root. */
export function processRoutes(options: ProcessRoutesOptions): Route[] {
  const { metrics, level, mayRead, mayToggle, isPeer, audit, id } = options;
  const stats = (exchange: Exchange): Promise<void> => {
    const all = metrics();
    const shown = Object.fromEntries(STATS.map(([name, metric]) => [name, all[metric] ?? 0]));
    return respondPieces(exchange, [JSON.stringify(shown)]);
  };
  const get = (path: string, handle: Route['handle']): Route => ({ method: 'GET', path, handle });
  const ofPeers = (path: string, handle: Route['handle']): Route =>
    get(path, (exchange, parameters) => (isPeer(exchange) ? handle(exchange, parameters) : undefined));
  return [
    get('/system/stats.json', (exchange) => (mayRead(exchange) ? stats(exchange) : undefined)),
    get('/logging/toggle', (given) => {
      const wanted = new URLSearchParams(given.request.query).get('level');
      const entry = { action: 'SET_LOGGING_LEVEL', details: { level: wanted } };
      const exchange = wanted === null ? given : audit.watch(given, entry);
      if (mayToggle(exchange)) toggle(exchange, level);
    }),
    ofPeers('/help', (exchange) => help(options, exchange, '')),
    ofPeers('/help/*', (exchange, parameters) => help(options, exchange, parameters['*']!)),
    ofPeers('/__processes__', (exchange) => respondPieces(exchange, [JSON.stringify([{ id, events: [] }])])),
    ...REFUSALS.map(([path, text]) => ofPeers(path, (exchange) => respondText(exchange, 400, text))),
  ];
}

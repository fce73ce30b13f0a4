/** Mesos' endpoints for files: `/files/browse`, `/files/read`, `/files/download`, `/files/debug`. */
import type { Exchange } from '../../base/exchange.js';
import { respondBytes } from './byte-stream.js';
import { respondText } from './responses.js';
import { respondOpenFile } from './files.js';
import { respondPieces } from './json-stream.js';
import { readLogPart } from './log-parts.js';
import { numify } from './query-number.js';
import { POSITION_HEADER } from './ranges.js';
import type { RequestAudit } from './request-audit.js';
import type { Route } from './router.js';
import type { FileJson } from '../../protocol/master-responses.js';
import type { FileInfo } from '../../protocol/messages/operator-shapes.js';
import { FileRefusal, type VirtualFiles } from './virtual-files.js';

export type FileEndpoint = 'browse' | 'read' | 'download' | 'archive' | 'debug';

function pathIn(query: URLSearchParams): string {
  const path = query.get('path');
  if (path === null || path === '') throw new FileRefusal(400, "Expecting 'path=value' in query.\n");
  return path;
}

/** An integer of at least -1; null if it is absent. */
function numberIn(query: URLSearchParams, name: 'offset' | 'length' | 'position'): number | null {
  const text = query.get(name);
  if (text === null) return null;
  const value = numify(text, 64);
  if (value === null) {
    throw new FileRefusal(400, `Failed to parse ${name}: Failed to convert '${text}' to number.\n`);
  }
  if (value >= -1) return value;
  throw new FileRefusal(400, `Negative ${name} provided: ${value}.\n`);
}

const KINDS: Readonly<Record<number, string>> = { 0o040000: 'd', 0o120000: 'l', 0o010000: 'p', 0o140000: 's' };

/** `-rw-r--r--` */
export function printMode(mode: number): string {
  const flags = 'rwxrwxrwx'.split('').map((flag, i) => ((mode >> (8 - i)) & 1 ? flag : '-'));
  return `${KINDS[mode & 0o170000] ?? '-'}${flags.join('')}`;
}

function viewFile({ path, nlink = 1, size = 0, mtimeMs = 0, mode = 0, uid = '', gid = '' }: FileInfo): FileJson {
  return { path, nlink, size, mtime: Math.floor(mtimeMs / 1000), mode: printMode(mode), uid, gid };
}

/** Approximate length of a part of a list. */
const PART_LENGTH = 64 * 1024;

/** A JSON list in parts; a short one is whole. */
async function* printFiles(parts: AsyncIterable<readonly FileInfo[]>): AsyncGenerator<string, undefined> {
  let text = '[';
  let separator = '';
  for await (const part of parts) {
    for (const file of part) {
      text += separator + JSON.stringify(viewFile(file));
      separator = ',';
    }
    if (text.length < PART_LENGTH) continue;
    yield text;
    text = '';
  }
  yield `${text}]`;
}

/** Without an offset, or with -1, returns the size of the file. */
async function read(files: VirtualFiles, query: URLSearchParams): Promise<unknown> {
  const path = pathIn(query);
  const offset = numberIn(query, 'offset') ?? -1;
  const length = numberIn(query, 'length') ?? -1;
  if (offset < 0) return { data: '', offset: (await files.read(path, 0, 0)).size };
  const { data } = await files.read(path, offset, length < 0 ? undefined : length);
  return { data: Buffer.from(data).toString(), offset };
}

/** The Content-Disposition of a download. A name that is no plain token is also sent in the encoding of RFC 8187. */
function attachment(path: string): string {
  const name = path.slice(path.lastIndexOf('/') + 1);
  const plain = name.replace(/[^\w.-]/g, '_');
  const encoded = encodeURIComponent(name).replace(/['()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`);
  return `attachment; filename=${plain}${plain === name ? '' : `; filename*=UTF-8''${encoded}`}`;
}

/** What reads the content of files. */
const READS: ReadonlySet<FileEndpoint> = new Set(['read', 'download', 'archive'] as const);

/** `guard` authorizes requests and sends the response to rejected ones. `archiveOf` packs a directory as tar. */
export function fileRoutes(
  files: VirtualFiles,
  audit: RequestAudit,
  guard: (exchange: Exchange, name: FileEndpoint) => boolean,
  archiveOf?: (files: VirtualFiles, path: string) => Promise<AsyncIterable<Uint8Array>>,
): Route[] {
  type Respond = (exchange: Exchange, query: URLSearchParams) => Promise<void>;
  const route = (name: FileEndpoint, respond: Respond): Route => ({
    method: 'GET',
    path: `/files/${name}`,
    async handle(given) {
      const query = new URLSearchParams(given.request.query);
      const entry = { action: 'READ_FILE', details: { path: query.get('path') }, isRepeated: true };
      const exchange = READS.has(name) ? audit.watch(given, entry) : given;
      if (!guard(exchange, name)) return;
      try {
        await respond(exchange, query);
      } catch (error) {
        if (!(error instanceof FileRefusal)) throw error;
        respondText(exchange, error.status, error.message);
      }
    },
  });
  const json = (name: FileEndpoint, view: (query: URLSearchParams) => unknown): Route =>
    route(name, async (exchange, query) => respondPieces(exchange, [JSON.stringify(await view(query))]));
  const archive = route('archive', async (exchange, query) => {
    await respondBytes(exchange, 'application/x-tar', await archiveOf!(files, pathIn(query)));
  });
  return [
    ...(archiveOf === undefined ? [] : [archive]),
    route('browse', async (exchange, query) => {
      await respondPieces(exchange, printFiles(await files.listParts(pathIn(query))));
    }),
    json('read', (query) => read(files, query)),
    json('debug', () => Object.fromEntries(files.roots.all())),
    route('download', async (exchange, query) => {
      const path = pathIn(query);
      const wanted = numberIn(query, 'position');
      if (wanted !== null) {
        const { position, data } = await readLogPart(files, path, wanted, numberIn(query, 'length') ?? undefined);
        const headers = { 'content-type': 'application/octet-stream', [POSITION_HEADER]: String(position) };
        exchange.respond(200, headers, data);
        return;
      }
      const file = await files.open(path);
      await respondOpenFile(exchange, file, { headers: { 'content-disposition': attachment(path) } });
    }),
  ];
}

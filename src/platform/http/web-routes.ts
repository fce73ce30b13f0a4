/**
 * Serves the web UI from a directory built by scripts/lib/ui-files.mjs: `index.html` and its files below `static/`. The
 * files are small, so they are loaded into memory at start, with their compressed versions. Names below `static/`
 * contain a hash of the content, so browsers cache them permanently.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { extname, join } from 'node:path';
import type { Exchange } from '../../base/exchange.js';
import { respondText } from './responses.js';
import type { Route } from './router.js';

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.txt': 'text/plain; charset=utf-8',
};

/** Content encodings and file suffixes, smallest first. */
const PACKED = [
  ['br', '.br'],
  ['gzip', '.gz'],
] as const;

/**
 * Allows only scripts and styles of this origin, and no embedding in other pages. Connections to any host are allowed,
 * because the browser reads sandboxes directly from agents.
 */
const SAFE: Readonly<Record<string, string>> = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src http: https:; " +
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
};

interface WebFile {
  readonly type: string;
  readonly etag: string;
  readonly forms: ReadonlyMap<string, Uint8Array>;
}

function readWebFile(path: string): WebFile {
  const plain = readFileSync(path);
  const packed = PACKED.filter(([, suffix]) => existsSync(path + suffix));
  return {
    type: TYPES[extname(path)] ?? 'application/octet-stream',
    etag: createHash('sha256').update(plain).digest('hex').slice(0, 16),
    forms: new Map([...packed.map(([name, suffix]) => [name, readFileSync(path + suffix)] as const), ['', plain]]),
  };
}

function respondWebFile(exchange: Exchange, { type, etag, forms }: WebFile, caching: string): void {
  const { 'accept-encoding': accepted = '', 'if-none-match': known = '' } = exchange.request.headers;
  const taken = new Set(
    accepted
      .toLowerCase()
      .split(',')
      .map((item) => item.trim()),
  );
  const [encoding, bytes] = [...forms].find(([name]) => name === '' || taken.has(name))!;
  // Each encoding has its own ETag.
  const tag = `"${etag}${encoding === '' ? '' : `-${encoding}`}"`;
  const head = { ...SAFE, 'cache-control': caching, etag: tag, vary: 'accept-encoding' };
  if (known.split(',').some((item) => item.trim().replace(/^W\//, '') === tag)) return exchange.respond(304, head);
  const form = encoding === '' ? {} : { 'content-encoding': encoding };
  exchange.respond(200, { ...head, ...form, 'content-type': type }, bytes);
}

/** The files below a directory by their relative paths; none if it does not exist. */
function readStaticFiles(folder: string): [string, WebFile][] {
  const paths = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: 'utf8' }) : [];
  // Editors lock files with links that have no target.
  const isFile = (path: string): boolean => statSync(join(folder, path), { throwIfNoEntry: false })?.isFile() === true;
  const files = paths.filter((path) => !/\.(br|gz)$/.test(path) && isFile(path));
  return files.map((path) => [path, readWebFile(join(folder, path))]);
}

/**
 * Routes for the page at `/` and its files below `/static/`. `guard` sends the response to requests that do not get
 * the page. Without the directory, `/` returns a text with instructions.
 */
export function webRoutes(folder: string | undefined, guard: (exchange: Exchange) => boolean): Route[] {
  const isThere = folder !== undefined && existsSync(join(folder, 'index.html'));
  const page = isThere ? readWebFile(join(folder, 'index.html')) : null;
  const files = new Map(isThere ? readStaticFiles(join(folder, 'static')) : []);
  return [
    {
      method: 'GET',
      path: '/',
      handle(exchange) {
        if (!guard(exchange)) return;
        if (page !== null) return respondWebFile(exchange, page, 'no-cache');
        respondText(exchange, 404, 'There is no web UI: run npm run build, or check --webui-dir.\n');
      },
    },
    {
      method: 'GET',
      path: '/static/*',
      handle(exchange, { '*': path = '' }) {
        const file = files.get(path);
        if (file === undefined) return respondText(exchange, 404, '404 Not Found.');
        respondWebFile(exchange, file, 'public, max-age=31536000, immutable');
      },
    },
  ];
}

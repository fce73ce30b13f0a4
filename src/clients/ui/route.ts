/**
 * The route: the hash of the URL, in the format of Mesos' web UI. It contains the whole state of a page, including
 * sorting and search, so that links can be shared.
 */
import { useEffect, useState } from 'preact/hooks';

export interface Route {
  /** Decoded segments: `['agents', ID]`; empty: home page. */
  readonly path: readonly string[];
  readonly query: URLSearchParams;
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // typed by hand
  }
}

/** The executor in the path of a sandbox. */
const EXECUTOR = /\/(frameworks\/[^/]+\/executors\/[^/]+)\/runs\//;

/**
 * Converts addresses of Mesos' web UI that differ from ours. Frameworks such as Spark and Marathon link to them:
 * `/slaves/…`, `/agents/A/browse?path=SANDBOX`, `/agents/A/frameworks/F/executors/E/tasks/T/browse`.
 */
function fromMesos(path: readonly string[], query: URLSearchParams): readonly string[] {
  const [first, agentId = '', second, frameworkId = '', , , what, taskId = ''] = path;
  if (first !== 'agents' && first !== 'slaves') return path;
  if (what === 'tasks') return ['frameworks', frameworkId, 'tasks', taskId];
  const [, executor] = EXECUTOR.exec(query.get('path') ?? '') ?? [];
  if (second === 'browse' && executor !== undefined) return ['agents', agentId, ...executor.split('/'), 'browse'];
  return ['agents', ...path.slice(1)];
}

/** Parses a URL hash: `#/agents/ID?sort=host`. */
export function parseRoute(hash: string): Route {
  const [given = '', parameters = ''] = hash.replace(/^#\/?/, '').split(/\?(.*)/s, 2);
  const query = new URLSearchParams(parameters);
  const path = given
    .split('/')
    .filter((segment) => segment !== '')
    .map(decoded);
  return { path: fromMesos(path, query), query };
}

/** Creates a link to a page. Encodes segments and omits empty parameters. */
export function link(path: readonly string[], parameters: Readonly<Record<string, string>> = {}): string {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value !== ''));
  return `#/${path.map(encodeURIComponent).join('/')}${query.size === 0 ? '' : `?${query}`}`;
}

/** The current route. */
export function useRoute(): Route {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const look = (): void => setHash(location.hash);
    addEventListener('hashchange', look);
    return () => removeEventListener('hashchange', look);
  }, []);
  return parseRoute(hash);
}

/** Changes URL parameters of the current page without a new history entry; '' removes one. */
export function setParameters(changes: Readonly<Record<string, string>>): void {
  const { path, query } = parseRoute(location.hash);
  history.replaceState(null, '', link(path, { ...Object.fromEntries(query), ...changes }));
  dispatchEvent(new HashChangeEvent('hashchange'));
}

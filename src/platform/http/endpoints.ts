/**
 * The paths of Mesos' endpoints, as libprocess resolves them: every endpoint is also available below the id of its
 * process (`/master/state`), and serves longer paths that have no endpoint of their own (`/api/v1/state`,
 * `/slaves/ID`). POST reads, too. Mesos before 1.7 had some paths with `.json`, which many tools still use.
 */
import type { Route } from './router.js';

/** Endpoints that also have a path with `.json`. */
const WITH_JSON: ReadonlySet<string> = new Set([
  '/state',
  '/tasks',
  '/roles',
  '/monitor/statistics',
  '/files/browse',
  '/files/read',
  '/files/download',
  '/files/debug',
]);

/** Mesos answers longer paths of this endpoint with 404. */
const REDIRECT = /\/redirect$/;

/** Whether everybody may read a path of a closed master or agent. */
export function isPublicPath(path: string): boolean {
  return /^(?:\/master|\/slave\(1\))?\/(?:health|version)$/.test(path);
}

/** The routes of the endpoints of the process `id`, such as `master`, and of those that only exist at the root. */
export function endpointRoutes(id: string, endpoints: readonly Route[], atRoot: readonly Route[]): Route[] {
  const withJson = endpoints.filter(({ path }) => WITH_JSON.has(path));
  const all = [...endpoints, ...withJson.map((route) => ({ ...route, path: `${route.path}.json` }))];
  const below = all.map((route) => ({ ...route, path: `/${id}${route.path}` }));
  return withLongerPaths(withPost([...all, ...below, ...atRoot]));
}

/** Adds POST to endpoints that only have GET. */
function withPost(routes: readonly Route[]): Route[] {
  const methods = new Map<string, number>();
  for (const { path } of routes) methods.set(path, (methods.get(path) ?? 0) + 1);
  const reads = routes.filter(({ method, path }) => method === 'GET' && methods.get(path) === 1);
  return [...routes, ...reads.map((route) => ({ ...route, method: 'POST' }))];
}

/** Adds a route for the longer paths of each endpoint, unless there is one. */
function withLongerPaths(routes: readonly Route[]): Route[] {
  const taken = new Set(routes.map(({ method, path }) => `${method} ${path}`));
  const longer = routes.filter(({ method, path }) => {
    return !REDIRECT.test(path) && !path.endsWith('/*') && !taken.has(`${method} ${path}/*`);
  });
  return [...routes, ...longer.map((route) => ({ ...route, path: `${route.path}/*` }))];
}

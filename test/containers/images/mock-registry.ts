/** A registry for tests, which can ask for tokens, redirect, break off and send wrong data. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import { type MadeImage, sha256 } from './fixtures.js';

export interface MockRegistry {
  /** `127.0.0.1:port` */
  readonly host: string;
  /** `METHOD URL` and the authorization of each request. */
  readonly requests: { readonly line: string; readonly authorization: string | undefined; readonly range?: string }[];
  /** Handles a request instead of the registry if it returns true. */
  intercept: (request: IncomingMessage, response: ServerResponse) => boolean;
}

export async function listen(t: TestContext, handle: Parameters<typeof createServer>[1]): Promise<string> {
  const server: Server = createServer(handle);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function sendBlob({ headers }: IncomingMessage, response: ServerResponse, bytes: Buffer): void {
  const from = Number(/^bytes=(\d+)-$/.exec(headers.range ?? '')?.[1] ?? 0);
  const digest = from === 0 ? { 'docker-content-digest': sha256(bytes) } : {};
  const head = { 'content-length': bytes.length - from, ...digest };
  response.writeHead(from === 0 ? 200 : 206, head).end(bytes.subarray(from));
}

/** Serves images as `NAME:TAG`. */
export async function startRegistry(
  t: TestContext,
  images: Readonly<Record<string, MadeImage>>,
): Promise<MockRegistry> {
  const requests: MockRegistry['requests'] = [];
  const find = (name: string, kind: string, reference: string): Buffer | undefined => {
    const candidates = Object.entries(images).filter(([key]) => key.startsWith(`${name}:`));
    const blob = candidates.map(([, image]) => image.blobs.get(reference)).find((bytes) => bytes !== undefined);
    if (kind === 'blobs') return blob;
    const byDigest = candidates.find(([, image]) => image.digest === reference)?.[1];
    return (byDigest ?? images[`${name}:${reference}`])?.manifest ?? blob;
  };
  const registry: MockRegistry = {
    requests,
    intercept: () => false,
    host: await listen(t, (request, response) => {
      const { method, url = '', headers } = request;
      const range = headers.range === undefined ? {} : { range: headers.range };
      requests.push({ line: `${method} ${url}`, authorization: headers.authorization, ...range });
      if (registry.intercept(request, response)) return;
      const [, name = '', kind = '', reference = ''] = /^\/v2\/(.+)\/(manifests|blobs)\/(.+)$/.exec(url) ?? [];
      const bytes = find(name, kind, reference);
      if (bytes === undefined) response.writeHead(404).end();
      else sendBlob(request, response, bytes);
    }),
  };
  return registry;
}

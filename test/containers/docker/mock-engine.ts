/** A Docker Engine for tests of its client: the test answers the calls. */
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { DockerEngine } from '../../../src/containers/docker/engine.js';

export interface EngineRequest {
  /** Without the version, as `/containers/name/json`. */
  readonly path: string;
  readonly query: URLSearchParams;
  readonly body: string;
}

/** Starts an engine that responds with what `answer` returns. */
export async function startEngine(
  t: TestContext,
  answer: (request: EngineRequest) => Promise<Buffer> | Buffer,
): Promise<DockerEngine> {
  const folder = mkdtempSync(join(tmpdir(), 'mete-engine-'));
  const respond = async (url: string, chunks: AsyncIterable<Buffer>): Promise<Buffer> => {
    const body: Buffer[] = [];
    for await (const chunk of chunks) body.push(chunk);
    const { pathname, searchParams: query } = new URL(url, 'http://docker');
    if (pathname === '/version') return Buffer.from('{"ApiVersion":"1.41","MinAPIVersion":"1.12"}');
    return answer({ path: pathname.replace(/^\/v1\.\d+/, ''), query, body: Buffer.concat(body).toString() });
  };
  const server = createServer((request, response) => {
    respond(request.url ?? '', request).then(
      (bytes) => response.end(bytes),
      () => response.writeHead(500).end(),
    );
  });
  const socket = join(folder, 'docker.sock');
  await new Promise<void>((resolve) => server.listen(socket, resolve));
  t.after(() => {
    server.closeAllConnections();
    server.close();
    rmSync(folder, { recursive: true, force: true });
  });
  return new DockerEngine(socket);
}

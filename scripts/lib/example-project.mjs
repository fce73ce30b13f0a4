/** The examples that need other packages and Redis: a copy of docs/examples in a temporary project. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { capture, forRegistry, npmCommand, ROOT } from './process.mjs';

const PACKAGES = ['express@5', 'bullmq@5', 'piscina@5'];

/** Installs the packages, with this checkout as `mete`. The caller removes the folder. */
export function createExampleProject() {
  const folder = mkdtempSync(join(tmpdir(), 'mete-examples-'));
  cpSync(join(ROOT, 'docs/examples'), folder, { recursive: true });
  writeFileSync(join(folder, 'package.json'), '{ "private": true }');
  const flags = ['--prefix', folder, '--no-audit', '--no-fund', '--ignore-scripts', '--prefer-offline'];
  const install = npmCommand(['install', ...flags, ...PACKAGES]);
  const { code, text } = capture(...install, { cwd: folder, env: forRegistry() });
  if (code !== 0) {
    rmSync(folder, { recursive: true });
    throw new Error(`npm cannot install ${PACKAGES.join(', ')}: ${text.trim()}`);
  }
  symlinkSync(ROOT, join(folder, 'node_modules/mete'), 'junction');
  return folder;
}

async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  await once(server.close(), 'close');
  return port;
}

/** Starts a Redis that stores nothing. Retries if another process takes its port first.
 * @param {string} folder @returns {Promise<{ port: number, stop: () => Promise<void> }>} */
export async function startRedis(folder, attempts = 5) {
  const port = await freePort();
  const redis = spawn('redis-server', ['--port', String(port), '--bind', '127.0.0.1', '--save', '', '--dir', folder]);
  const closed = once(redis, 'close');
  let log = '';
  const ready = new Promise((done) => {
    redis.stdout.on('data', (bytes) => (log += String(bytes)).includes('Ready to accept connections') && done(true));
  });
  if ((await Promise.race([ready, closed])) === true) {
    const stop = async () => {
      redis.kill();
      await closed;
    };
    return { port, stop };
  }
  if (attempts > 1) return startRedis(folder, attempts - 1);
  throw new Error(`redis-server did not start: ${log}`);
}

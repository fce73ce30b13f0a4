/**
 * A Docker Engine for tests: on a socket and with folders of its own, without touching the network of this machine. To
 * run tests often, start one and set METE_TEST_DOCKER to its socket. `missing` says why there is none here.
 */
import { spawn, spawnSync } from 'node:child_process';
import {
  closeSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { DockerEngine } from '../../../src/containers/docker/engine.js';

/** An image with busybox and its usual names. Its /etc/passwd is a link, and it has no /etc/group. */
export const IMAGE = 'mete-test/busybox:1';

const NO_NETWORK = ['--bridge=none', '--iptables=false', '--ip6tables=false', '--ip-forward=false', '--ip-masq=false'];
const BUSYBOX = '/bin/busybox';

const find = (program: string): boolean => spawnSync('which', [program]).status === 0;

export const missing: string | false =
  (process.getuid?.() !== 0 && 'only root can start a Docker Engine') ||
  (!find('dockerd') && 'docker.io is not installed') ||
  (!existsSync(BUSYBOX) && 'busybox-static is not installed') ||
  false;

export interface DockerDaemon {
  readonly socket: string;
  readonly engine: DockerEngine;
  close(): Promise<void>;
}

/** Imports the root file system of an image. */
async function loadImage(socket: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'mete-image-'));
  mkdirSync(join(folder, 'bin'));
  mkdirSync(join(folder, 'tmp'));
  mkdirSync(join(folder, 'etc'));
  writeFileSync(join(folder, 'etc/accounts'), 'web:x:1234:1235::/srv:/bin/sh\n');
  symlinkSync('accounts', join(folder, 'etc/passwd'));
  copyFileSync(BUSYBOX, join(folder, 'bin/busybox'));
  for (const name of ['sh', 'sleep', 'echo', 'cat', 'env', 'id', 'httpd', 'mkdir', 'tail', 'stty', 'dd']) {
    symlinkSync('busybox', join(folder, 'bin', name));
  }
  const { stdout } = spawnSync('tar', ['-C', folder, '-c', '.'], { maxBuffer: 2 ** 26 });
  rmSync(folder, { recursive: true });
  const [repo, tag] = IMAGE.split(':');
  const { request } = await import('node:http');
  await new Promise<void>((resolve, reject) => {
    const path = `/images/create?fromSrc=-&repo=${repo}&tag=${tag}`;
    const sent = request({ socketPath: socket, method: 'POST', path, agent: false }, (response) => {
      response.resume().once('end', resolve);
    });
    sent.once('error', reject).end(stdout);
  });
}

/** `network`: flags for its networks; only for tests in a network namespace of their own. */
export async function startDocker(network: readonly string[] = NO_NETWORK): Promise<DockerDaemon> {
  const given = process.env['METE_TEST_DOCKER'];
  if (given !== undefined) {
    await loadImage(given);
    return { socket: given, engine: new DockerEngine(given), close: () => Promise.resolve() };
  }
  const root = mkdtempSync(join(tmpdir(), 'mete-docker-'));
  const socket = join(root, 'docker.sock');
  const log = openSync(join(root, 'log'), 'a');
  const places = ['--data-root', join(root, 'data'), '--exec-root', join(root, 'exec'), '--pidfile', join(root, 'pid')];
  const args = ['--host', `unix://${socket}`, ...places, ...network];
  const daemon = spawn('dockerd', args, { stdio: ['ignore', log, log] });
  closeSync(log);
  const ended = new Promise<void>((resolve) => daemon.once('exit', () => resolve()));
  const kill = (): void => void daemon.kill('SIGKILL');
  process.once('exit', kill);
  const engine = new DockerEngine(socket);
  const close = async (): Promise<void> => {
    daemon.kill('SIGTERM');
    await ended;
    process.off('exit', kill);
    // The daemon may leave the mount of a network namespace.
    spawnSync('umount', ['--quiet', join(root, 'exec/netns/default')]);
    rmSync(root, { recursive: true, force: true });
  };
  for (;;) {
    try {
      await engine.check();
      break;
    } catch (error) {
      if (daemon.exitCode === null) {
        await sleep(100);
        continue;
      }
      throw new Error(`dockerd failed: ${readFileSync(join(root, 'log'), 'utf8')}`, { cause: error });
    }
  }
  await loadImage(socket);
  return { socket, engine, close };
}

/** A docker-registry on this machine with the user `user` and the password `password`. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { lacks } from './fixtures.js';

/** Why there is no registry or nothing to fill it with; false if there is. */
export const NO_REGISTRY = lacks('tar', 'umoci', 'skopeo', 'docker-registry', 'htpasswd', 'busybox');

async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return port;
}

export interface DockerRegistry {
  /** `127.0.0.1:port` */
  readonly host: string;
  readonly close: () => Promise<void>;
}

/** `folder`: for its configuration and images. */
export async function startDockerRegistry(folder: string): Promise<DockerRegistry> {
  const host = `127.0.0.1:${await freePort()}`;
  writeFileSync(join(folder, 'users'), execFileSync('htpasswd', ['-Bbn', 'user', 'password']));
  writeFileSync(
    join(folder, 'registry.yml'),
    `version: 0.1
storage: {filesystem: {rootdirectory: ${folder}/storage}}
http: {addr: '${host}'}
auth: {htpasswd: {realm: test, path: ${folder}/users}}
`,
  );
  const child = spawn('docker-registry', ['serve', join(folder, 'registry.yml')], { stdio: 'ignore' });
  const ended = once(child, 'exit');
  while (
    !(await fetch(`http://${host}/v2/`).then(
      () => true,
      () => false,
    ))
  )
    await pause(20);
  return {
    host,
    close: async () => {
      child.kill();
      await ended;
    },
  };
}

/** The text of a Docker `config.json` for the registry. */
export function loginFor(host: string, password = 'password'): string {
  return JSON.stringify({ auths: { [host]: { auth: btoa(`user:${password}`) } } });
}

/** Pushes an image of an OCI layout, `DIR:TAG`. Returns its name in the registry. */
export function pushImage(image: string, host: string): string {
  const name = `${host}/team/busybox:1`;
  const options = ['--dest-tls-verify=false', '--dest-creds=user:password'];
  execFileSync('skopeo', ['copy', '-q', ...options, `oci:${image}`, `docker://${name}`], { stdio: 'pipe' });
  return name;
}

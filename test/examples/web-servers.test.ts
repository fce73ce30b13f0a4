/** The framework of docs/run/containers.md keeps its web servers running in containers. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { createMesosContainerizer } from '../../src/containers/mesos-containerizer.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { startCluster } from '../agent/shell/cluster.js';
import { busyboxLayer, SKIP as skip, storeOf } from '../containers/oci/busybox.js';
import { openContainers } from '../containers/oci/containers.js';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  for (const server of servers) server.close();
  return ports;
}

/** The process of the web server on a port. */
function serverOn(port: string): number {
  const isServer = (pid: string): boolean => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'latin1').startsWith(`httpd\0-f\0-p\0${port}\0`);
    } catch {
      return false;
    }
  };
  return Number(
    readdirSync('/proc')
      .filter((name) => /^\d+$/.test(name))
      .find(isServer),
  );
}

test('[F33] the example keeps three web servers running, and replaces one that was killed', { skip }, async () => {
  const cluster = await startCluster();
  try {
    const workDir = join(cluster.root, 'agent');
    mkdirSync(workDir);
    const containers = openContainers(workDir, storeOf([busyboxLayer(join(cluster.root, 'layer'))]));
    const ports = (await freePorts(5)).map((port) => `${port}-${port}`);
    const resources = parseResources(`cpus:4;mem:1024;ports:[${ports.join(',')}]`);
    await cluster.addAgent({ workDir, resources, containerizers: [createMesosContainerizer(containers)] });
    const args = ['--import', 'tsx', 'docs/examples/web-servers.ts', cluster.master.address, 'busybox'];
    const framework = spawn(process.execPath, args, { cwd: ROOT, stdio: ['ignore', 'pipe', 'inherit'] });
    let output = '';
    framework.stdout.on('data', (text: Buffer) => (output += text.toString()));
    const serving = async (count: number): Promise<RegExpMatchArray[]> => {
      for (;;) {
        const found = [...output.matchAll(/^(web-\d) serves (http:\/\/.*:(\d+))$/gm)];
        if (found.length >= count) return found;
        assert.equal(framework.exitCode, null, output);
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
    };
    const textOf = async (url: string): Promise<string> => (await fetch(url)).text();
    for (const [, name, url] of await serving(3)) assert.equal(await textOf(url!), `hello from ${name}\n`);
    process.kill(serverOn((await serving(3))[0]![3]!), 'SIGKILL');
    const [name, url] = (await serving(4))[3]!.slice(1);
    assert.equal(name, 'web-4');
    assert.equal(await textOf(url!), 'hello from web-4\n');
    assert.match(output, /^web-\d ended: Command terminated with signal Killed$/m);
    framework.kill('SIGTERM');
    assert.deepEqual(await once(framework, 'exit'), [0, null]);
  } finally {
    await cluster.close();
  }
});

/** CNI networks: configurations, order of plugins, and real plugins in a network namespace of this test. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { CniNetworks, type CniOptions } from '../../../src/containers/cni/networks.js';
import { resolvConfOf } from '../../../src/containers/cni/name-servers.js';
import type { ContainerInfo, NetworkInfos } from '../../../src/protocol/messages/container.js';
import { isInside, missing, PLUGINS, run, runInside } from './own-namespace.js';

const root = mkdtempSync(join(tmpdir(), 'mete-cni-'));
after(() => rmSync(root, { recursive: true, force: true }));

const warnings: string[] = [];

function networks(name: string, more: Partial<CniOptions> = {}): CniNetworks {
  const configDirectory = join(root, name, 'config');
  mkdirSync(configDirectory, { recursive: true });
  return new CniNetworks({
    configDirectory,
    pluginsDirectory: PLUGINS,
    directory: join(root, name, 'run'),
    warn: (_text, error) => void warnings.push(error.message),
    ...more,
  });
}

function configure(name: string, file: string, configuration: object): void {
  writeFileSync(join(root, name, 'config', file), JSON.stringify(configuration));
}

const joining = (...networkInfos: NetworkInfos): ContainerInfo => ({ type: 'MESOS', networkInfos });

if (!isInside) {
  test('[C85] [G31] with real plugins', { skip: missing }, () => {
    runInside(import.meta.filename);
  });

  test('[C85] networks are known by name; invalid configurations are skipped with a warning', () => {
    const own = networks('names');
    configure('names', 'a.conflist', { name: 'backend', cniVersion: '1.0.0', plugins: [{ type: 'bridge' }] });
    configure('names', 'b.conf', { name: 'old', type: 'ptp' });
    configure('names', 'c.conf', { name: 'escape', type: '../../bin/sh' });
    const refuse = (...names: string[]): string | null => own.refuse(joining(...names.map((name) => ({ name }))));
    assert.equal(refuse(), null);
    assert.equal(refuse('backend', 'old'), null);
    for (const name of ['host', 'none', 'bridge']) assert.equal(refuse(name), null);
    assert.equal(refuse('escape'), "Unknown CNI network 'escape'");
    assert.match(warnings.at(-1)!, /c\.conf": a plugin has no valid type/);
    assert.match(refuse('host', 'backend')!, /'host' cannot be combined/);
    assert.match(refuse('old', 'old')!, /the same CNI network multiple times/);
  });

  test('[C85] containers get name servers that they can reach from their own network', () => {
    const write = (name: string, text: string): string => {
      writeFileSync(join(root, name), text);
      return join(root, name);
    };
    const [local, remote] = [write('local', 'nameserver 127.0.0.53\n'), write('remote', 'nameserver 192.0.2.1\n')];
    assert.equal(resolvConfOf([local, remote]), 'nameserver 192.0.2.1\n');
    assert.equal(resolvConfOf([remote, local]), null, 'the file of the agent is mounted');
    assert.equal(resolvConfOf([local, join(root, 'none')]), null);
  });

  test('[C85] plugins get the result of the one before; a failure deletes all', { skip: missing }, async () => {
    const pluginsDirectory = join(root, 'plugins');
    const log = join(root, 'log');
    mkdirSync(pluginsDirectory);
    const plugin = (name: string, body: string): void => {
      const path = join(pluginsDirectory, name);
      const note = `echo "${name} $CNI_COMMAND $CNI_IFNAME $input" >> ${log}`;
      writeFileSync(path, `#!/bin/sh\nread -r input\n${note}\n${body}\n`);
      chmodSync(path, 0o755);
    };
    plugin('loopback', '');
    plugin('first', `echo '{"ips":[{"address":"10.1.2.3/24"}],"dns":{"nameservers":["10.0.0.1"]}}'`);
    plugin('second', `[ $CNI_COMMAND != ADD ] || { echo '{"code":7,"msg":"no","details":"address left"}'; exit 1; }`);
    const own = networks('chain', { pluginsDirectory });
    const plugins = [{ type: 'first' }, { type: 'second', capabilities: { portMappings: true } }];
    configure('chain', 'n.conflist', { name: 'n', cniVersion: '1.0.0', plugins });
    const portMappings = [{ hostPort: 31000, containerPort: 80 }];
    await assert.rejects(own.attach('c1', joining({ name: 'n', portMappings })), /failed to ADD: no: address left/);
    const calls = readFileSync(log, 'utf8').trim().split('\n');
    assert.deepEqual(
      calls.map((call) => call.split(' ').slice(0, 3).join(' ')),
      ['loopback ADD lo', 'first ADD eth0', 'second ADD eth0', 'second DEL eth0', 'first DEL eth0', 'loopback DEL lo'],
    );
    const given = JSON.parse(calls[2]!.replace(/^.*? \{/, '{')) as Record<string, unknown>;
    const published = { hostPort: 31000, containerPort: 80, protocol: 'tcp' };
    assert.deepEqual(given['runtimeConfig'], { portMappings: [published] });
    assert.deepEqual((given['prevResult'] as { ips: unknown }).ips, [{ address: '10.1.2.3/24' }]);
    assert.deepEqual(readdirSync(join(root, 'chain/run')), []);
  });
} else {
  test('two containers reach each other and a published port; both are detached', async () => {
    const own = networks('real');
    const bridge = {
      type: 'bridge',
      bridge: 'test0',
      isGateway: true,
      ipam: { type: 'host-local', dataDir: join(root, 'leases'), ranges: [[{ subnet: '10.77.0.0/24' }]] },
    };
    const portmap = { type: 'portmap', capabilities: { portMappings: true }, snat: true };
    configure('real', 'n.conflist', { name: 'n', cniVersion: '0.4.0', plugins: [bridge, portmap] });
    const portMappings = [{ hostPort: 31080, containerPort: 80 }];
    const attached = [
      await own.attach('c1', joining({ name: 'n', portMappings })),
      await own.attach('c2', joining({ name: 'n' })),
    ];
    const [server, client] = attached.map((network) => {
      assert.ok(network.type === 'namespace');
      return network;
    });
    assert.deepEqual(server!.networkInfos, [
      { name: 'n', ipAddresses: [{ protocol: 'IPv4', ipAddress: '10.77.0.2' }], portMappings },
    ]);
    assert.match(readFileSync(server!.files.hosts!, 'utf8'), /^10\.77\.0\.2 c1$/m);
    // CHECK of the plugin portmap 1.1 misses rules for IPv6 that it never made.
    await own.check('c2');
    writeFileSync(join(root, 'page'), 'hello');
    const httpd = spawn('nsenter', [`--net=${server!.path}`, 'busybox', 'httpd', '-f', '-p', '80', '-h', root]);
    after(() => httpd.kill());
    const connect = ['busybox', 'nc', '127.0.0.1', '80'];
    while (spawnSync('nsenter', [`--net=${server!.path}`, ...connect], { input: '' }).status !== 0);
    const get = 'busybox wget -q -O - http://';
    assert.equal(run(`nsenter --net=${client!.path} ${get}10.77.0.2/page`), 'hello');
    assert.equal(run(`${get}10.77.0.1:31080/page`), 'hello');
    await own.detach('c1');
    assert.throws(() => run(`${get}10.77.0.1:31080/page`));
    await own.detach('c2');
    assert.deepEqual(readdirSync(join(root, 'real/run')), []);
    assert.equal(readFileSync('/proc/self/mountinfo', 'utf8').includes(root), false);
    assert.deepEqual(warnings, []);
  });
}

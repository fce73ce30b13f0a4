/** What CNI plugins get: the version, the requests of the framework, and further attempts. */
import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { addNetwork, type ChainOptions, withVersion } from '../../../src/containers/cni/plugin-chain.js';

const directory = mkdtempSync(join(tmpdir(), 'mete-plugins-'));
after(() => rmSync(directory, { recursive: true, force: true }));

function plugin(name: string, script: string): void {
  writeFileSync(join(directory, name), `#!/bin/sh\ncd ${directory}\n${script}\n`);
  chmodSync(join(directory, name), 0o755);
}

const optionsFor = (more: object, request: ChainOptions['request']): ChainOptions => ({
  directory,
  network: { cniVersion: '1.0.0', name: 'lab', plugins: [], ...more },
  attachment: { containerId: 'c', namespace: '/none', interfaceName: 'eth0' },
  request,
});

test('[C85] a network uses the latest version that all its plugins support', async () => {
  plugin('new', 'echo \'{"supportedVersions":["0.4.0","1.0.0","1.1.0"]}\'');
  plugin('old', 'echo \'{"supportedVersions":["0.4.0","1.0.0"]}\'');
  const versionOf = async (...types: string[]): Promise<string> => {
    const versions = { cniVersion: '1.1.0', cniVersions: ['0.4.0', '1.0.0', '1.1.0'] };
    const network = { ...versions, plugins: types.map((type) => ({ type })) };
    return (await withVersion(optionsFor(network, { portMappings: [] }))).cniVersion;
  };
  assert.equal(await versionOf('new'), '1.1.0');
  assert.equal(await versionOf('new', 'old'), '1.0.0');
});

test('[C85] plugins get NetworkInfo and requested addresses, and are called again if they ask for it', async () => {
  plugin(
    'busy',
    `
    if [ ! -e tried ]; then touch tried; echo '{"code":11,"msg":"busy"}'; exit 1; fi
    cat > request; echo '{"ips":[]}'`,
  );
  const network = { plugins: [{ type: 'busy', capabilities: { ips: true }, args: { own: 1 } }] };
  await addNetwork(optionsFor(network, { portMappings: [], addresses: ['10.0.0.7'], networkInfo: { name: 'lab' } }));
  const request = JSON.parse(readFileSync(join(directory, 'request'), 'utf8')) as object;
  assert.deepEqual(request, {
    type: 'busy',
    cniVersion: '1.0.0',
    name: 'lab',
    runtimeConfig: { ips: ['10.0.0.7'] },
    args: { own: 1, 'org.apache.mesos': { network_info: { name: 'lab' } }, cni: { ips: ['10.0.0.7'] } },
  });
});

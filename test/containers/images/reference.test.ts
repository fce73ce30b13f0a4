/** Names of images and manifests for platforms. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../property.js';
import { MeteError } from '../../../src/base/errors.js';
import { parseDocument, platformOf, selectManifest } from '../../../src/containers/images/manifest.js';
import { parseReference, printReference } from '../../../src/containers/images/reference.js';
import { parseDefaultRegistry } from '../../../src/containers/images/store/default-registry.js';

const DIGEST = `sha256:${'0a'.repeat(32)}`;

test('[C89] names mean the same as in docker pull', () => {
  const names: Readonly<Record<string, string>> = {
    busybox: 'docker.io/library/busybox:latest',
    'busybox:1.36': 'docker.io/library/busybox:1.36',
    'team/app': 'docker.io/team/app:latest',
    'docker.io/busybox': 'docker.io/library/busybox:latest',
    'index.docker.io/team/app:v1_2.3-x': 'docker.io/team/app:v1_2.3-x',
    'localhost/app': 'localhost/app:latest',
    'host:5000/team/app:1.2': 'host:5000/team/app:1.2',
    'Host/app': 'Host/app:latest',
    '[::1]:5000/app': '[::1]:5000/app:latest',
    'quay.io/a/b-c/d__e:1': 'quay.io/a/b-c/d__e:1',
    [`app:1@${DIGEST}`]: `docker.io/library/app@${DIGEST}`,
    'oci:/srv/layout:tag': 'oci:/srv/layout:tag',
    'docker-archive:/a b.tar:busybox:1': 'docker-archive:/a b.tar:busybox:1',
    'oci:latest': 'docker.io/library/oci:latest',
  };
  for (const [name, full] of Object.entries(names)) {
    assert.equal(printReference(parseReference(name)), full);
    assert.equal(printReference(parseReference(full)), full);
  }
});

test('[C89] invalid names are rejected with a reason', () => {
  const names: Readonly<Record<string, RegExp>> = {
    '': /a part of the name is empty/,
    'a//b': /a part of the name is empty/,
    Busybox: /use lower case/,
    'a:b:c': /invalid tag|invalid part/,
    'a:': /invalid tag ""/,
    'a@sha256:12': /invalid digest/,
    'a b': /invalid part/,
    '../a': /invalid registry host/,
    'host.example/../a': /invalid part "\.\."/,
    'oci:layout:1': /is not absolute/,
    [`a/${'b'.repeat(300)}`]: /longer than 255 characters/,
    'a-.example/b': /invalid registry host/,
  };
  for (const [name, reason] of Object.entries(names)) {
    assert.throws(
      () => parseReference(name),
      (error) => {
        assert.ok(error instanceof MeteError, name);
        assert.match(error.message, reason, name);
        return true;
      },
    );
  }
});

test('[C89] any text is a name or is rejected, and the full name is stable', async () => {
  const pieces = ['a', 'B', '0', '.', '-', '_', '/', ':', '@', 'localhost', 'oci:', DIGEST, '..', '\0', ' '];
  const names = fc.array(fc.constantFrom(...pieces), { maxLength: 9 }).map((parts) => parts.join(''));
  const property = fc.property(names, (name) => {
    let full: string;
    try {
      full = printReference(parseReference(name));
    } catch (error) {
      assert.ok(error instanceof MeteError);
      return;
    }
    assert.equal(printReference(parseReference(full)), full);
    if (parseReference(name).kind === 'registry') assert.doesNotMatch(full, /\/\.\.(\/|$)|\0/);
  });
  await fc.assert(property, { numRuns: 2000 });
});

test('[C89] the default registry is a URL, a host or a directory', () => {
  const full = (registry: string, name: string): string => printReference(parseDefaultRegistry(registry).parse(name));
  assert.equal(full('https://registry.example', 'app'), 'registry.example/app:latest');
  assert.equal(full('registry.example:5000', 'other.example/app'), 'other.example/app:latest');
  assert.equal(full('https://registry-1.docker.io/v2/', 'app'), 'docker.io/library/app:latest');
  assert.equal(full('/images', 'app:1'), 'docker-archive:/images/app:1.tar');
  assert.equal(full('http://registry', 'app'), 'registry:80/app:latest');
  assert.equal(parseDefaultRegistry('http://registry.example').plainHost, 'registry.example');
  assert.throws(() => parseDefaultRegistry('https://a.example/path'), /it has a path/);
  assert.throws(() => parseDefaultRegistry('hdfs://a'), /unsupported scheme hdfs:/);
});

test('[C89] the manifest for this platform is chosen', () => {
  const item = (architecture: string, variant = '', os = 'linux') => ({
    digest: DIGEST,
    size: 1,
    mediaType: architecture + variant,
    platform: { architecture, os, variant },
  });
  const bytes = (manifests: object[]): Buffer => Buffer.from(JSON.stringify({ schemaVersion: 2, manifests }));
  const all = [item('amd64', '', 'windows'), item('arm', 'v6'), item('arm', 'v7'), item('amd64'), item('arm64')];
  const index = parseDocument(bytes(all));
  assert.ok('manifests' in index);
  const chosen = (architecture: string): string => selectManifest(index.manifests, platformOf(architecture)).mediaType;
  assert.deepEqual(['x64', 'arm', 'arm64'].map(chosen), ['amd64', 'armv7', 'arm64']);
  assert.throws(() => chosen('s390x'), /not built for linux\/s390x, only for windows\/amd64, linux\/arm,/);
  assert.throws(() => parseDocument(Buffer.from('{"schemaVersion": 1}')), /manifests of schema 1 are not supported/);
  const wrong = bytes([{ ...item('a'), digest: 'md5:0' }]);
  assert.throws(() => parseDocument(wrong), /manifests\[0\]\.digest "md5:0" is not a sha256 digest/);
});

/** Credentials of Docker's configuration file, and the challenges of registries. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseChallenges } from '../../../src/containers/images/registry/authorization.js';
import { parseDockerConfig } from '../../../src/containers/images/registry/credentials.js';

test('[C89] credentials are found by registry and by the longest path', () => {
  const store = parseDockerConfig(
    JSON.stringify({
      auths: {
        'https://index.docker.io/v1/': { auth: btoa('hub:pass') },
        'quay.io': { username: 'all', password: 'a' },
        'quay.io/team': { username: 'team', password: 'b' },
        'ghcr.io': { identitytoken: 'token' },
        'empty.example': {},
      },
      credsStore: 'desktop',
    }),
  );
  const find = (host: string, repository: string): unknown => store.find(host, repository);
  assert.deepEqual(find('registry-1.docker.io', 'library/busybox'), { username: 'hub', password: 'pass' });
  assert.deepEqual(find('quay.io', 'team/app'), { username: 'team', password: 'b' });
  assert.deepEqual(find('quay.io', 'teams/app'), { username: 'all', password: 'a' });
  assert.deepEqual(find('ghcr.io', 'a/b'), { identityToken: 'token' });
  assert.deepEqual([find('empty.example', 'a'), find('other.example', 'a')], [null, null]);
});

test('[C89] errors in credentials do not show them', () => {
  for (const text of ['{"auths": {"a": {"auth": "secret"', '"secret"', '{"auths": {"a": {"auth": "c2VjcmV0"}}}']) {
    assert.throws(
      () => parseDockerConfig(text),
      ({ message }: Error) => !/secret|c2VjcmV0/.test(message),
      text,
    );
  }
});

test('[C89] challenges are parsed with quotes, commas and several schemes', () => {
  const parsed = (header: string): unknown =>
    parseChallenges(header).map(({ scheme, parameters }) => [scheme, Object.fromEntries(parameters)]);
  assert.deepEqual(parsed('Bearer realm="https://a.example/token",service="s",scope="repository:a/b:pull,push"'), [
    ['bearer', { realm: 'https://a.example/token', service: 's', scope: 'repository:a/b:pull,push' }],
  ]);
  assert.deepEqual(parsed('Negotiate, Basic realm="a, \\"b\\"" , charset=UTF-8'), [
    ['negotiate', {}],
    ['basic', { realm: 'a, "b"', charset: 'UTF-8' }],
  ]);
  assert.deepEqual(parsed(''), []);
});

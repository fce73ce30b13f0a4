/** Each port of a listener refuses peers from before the last release. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { OLDEST_VERSION } from '../../../src/protocol/schema/schema.js';
import { versionRefusal } from '../../../src/protocol/versions.js';
import { HOST, linkPorts, rawSocket, REAL, Recorder, upgradeRequest } from './fixtures.js';

for (const transport of REAL) {
  test(`${transport.name}: accepts the last release, and gives an older peer the reason`, async (t) => {
    const listener = await transport.listen({ host: HOST, port: 0, onLink: () => new Recorder() });
    t.after(() => listener.close('the test has ended'));

    for (const port of await linkPorts(t, listener)) {
      for (const version of [0, OLDEST_VERSION - 1, OLDEST_VERSION]) {
        const socket = await rawSocket(t, port);
        socket.write(upgradeRequest('', version));
        const answer = String((await once(socket, 'data'))[0]);
        socket.destroy();
        assert.match(answer, version < OLDEST_VERSION ? /^HTTP\/1.1 426/ : /^HTTP\/1.1 101/);
        assert.ok(answer.includes(versionRefusal(version) ?? ''), answer);
      }
    }
  });
}

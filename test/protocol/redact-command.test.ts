/** What views show of commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withRedactedCommand } from '../../src/protocol/messages/redact-command.js';

test('the variables of a command are hidden, and so are the passwords in its URIs', () => {
  const environment = { variables: [{ name: 'PASSWORD', value: 'hunter2' }] };
  assert.deepEqual(withRedactedCommand({ command: { value: 'serve', environment } }), { command: { value: 'serve' } });

  const uris = [{ value: 'https://ann:hunter2@example.org/a' }];
  assert.doesNotMatch(JSON.stringify(withRedactedCommand({ command: { environment, uris } })), /hunter2/);

  const plain = { command: { value: 'serve' } };
  assert.equal(withRedactedCommand(plain), plain);
});

/** Which rules a master enforces, by its settings. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aclsOf, checkMembers } from '../../src/daemon/member-rules.js';
import { loadConfig } from '../../src/daemon/settings/config.js';
import { MASTER_SETTINGS, type MasterConfiguration } from '../../src/daemon/settings/master-settings.js';

const configOf = (flags: Record<string, unknown>): MasterConfiguration =>
  loadConfig(MASTER_SETTINGS, flags, {}, undefined);

function warningsOf(flags: Record<string, unknown>, hasOwnAuthority = false): string[] {
  const warnings: string[] = [];
  checkMembers(configOf(flags), hasOwnAuthority, (text) => warnings.push(text));
  return warnings;
}

test('without an ACL file the rules of members apply, unless the master is insecure and names none', () => {
  assert.deepEqual(aclsOf(configOf({}))?.members, { operators: [], readers: [] });
  assert.equal(aclsOf(configOf({ insecure: true })), undefined);
  assert.deepEqual(aclsOf(configOf({ insecure: true, operators: 'ops' }))?.members?.operators, ['ops']);
  assert.deepEqual(aclsOf(configOf({ readers: 'prometheus,lb' }))?.members?.readers, ['prometheus', 'lb']);
});

test('an ACL file keeps its meaning beside the flags for members', () => {
  const config = configOf({ acls: '{"permissive": false}', operators: 'ops' });
  assert.equal(aclsOf(config), config.acls);
  assert.match(warningsOf({ acls: '{}', operators: 'ops' }).join(), /^ignoring --operators/);
  assert.throws(() => warningsOf({ acls: '{}', readers: 'lb' }), /--readers .*does not apply with --acls/);
});

test('a secured master without ACLs needs its operators', () => {
  const refusal = /--operators.*neither operators nor ACLs.*--insecure/;
  assert.throws(() => warningsOf({ credentials: 'file' }), refusal);
  assert.throws(() => warningsOf({ readers: 'lb' }, true), refusal);
  for (const way of [{ operators: 'ops' }, { acls: '{}' }, { insecure: true }]) {
    assert.deepEqual(warningsOf({ credentials: 'file', ...way }, true), []);
  }
  assert.deepEqual(warningsOf({}), []);
});

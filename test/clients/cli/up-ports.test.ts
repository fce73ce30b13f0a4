/** The agents of `mete up` share a machine, so no two offer the same port. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withOwnPorts } from '../../../src/clients/cli/daemons/up.js';
import { parseResources } from '../../../src/resources/parse-text.js';

function divide(text: string, agents: number): string[] {
  return Array.from({ length: agents }, (_, index) => withOwnPorts(parseResources(text), agents, index));
}

test('the agents divide the given ports, or the default ones', () => {
  assert.deepEqual(divide('cpus:1', 2), ['cpus:1;ports:[31000-31499]', 'cpus:1;ports:[31500-31999]']);
  assert.deepEqual(divide('ports:[1-2,5-9]', 3), ['ports:[1-2,5-5]', 'ports:[6-7]', 'ports:[8-9]']);
  assert.deepEqual(divide('ports(web):[80-80]', 2), ['ports(web):[80-80]', 'ports(web):[]']);
});

/** A user's name that every object has as a property is treated like any other name. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ownValue } from '../../src/base/fields.js';
import { allocationOf } from '../../src/clients/slurm/allocation.js';
import { printGres } from '../../src/clients/slurm/nodes.js';
import { Options } from '../../src/clients/slurm/options.js';
import { AMOUNTS } from '../../src/daemon/settings/cluster-types.js';
import { ISOLATION } from '../../src/daemon/settings/isolators.js';
import { validateQuota } from '../../src/master/core/validation/quota.js';
import { attributeMap } from '../../src/master/core/views/agents.js';
import { readOptions } from '../../src/modules/check-module.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { resourceModel } from '../../src/resources/print-model.js';
import { amountsOf } from '../../src/sim/workloads/model/amounts.js';
import { replaceGuarantees } from '../../src/sim/workloads/what-if.js';

const NAMES = ['constructor', 'toString', '__proto__'];

function testNames(title: string, check: (name: string) => void): void {
  test(`${title}, also with the name of an inherited property`, () => NAMES.forEach((name) => check(name)));
}

testNames('a table has only its own values', (name) => {
  assert.equal(ownValue({ [name]: 0 }, name), 0);
  assert.equal(ownValue({}, name), undefined);
  assert.equal(ownValue(undefined, name), undefined);
  assert.equal(ownValue(null, name), undefined);
});

testNames('a node has none of a generic resource that it does not list', (name) => {
  const plain = { name: 'a', attributes: {}, state: 'idle', reason: '', total: { cpus: 2 }, used: {} } as const;
  const equipped = { ...plain, name: 'b', total: { cpus: 2, [name]: 1 } };
  const options = new Options([['gres', name]]);

  assert.throws(() => allocationOf(options, [plain]), /the largest has 0;/);
  assert.equal(allocationOf(options, [plain, equipped]).fields.resources![name], 1);
  assert.equal(printGres(equipped.total, {}), `${name}:0`);
});

testNames('the resources and attributes of an agent are listed', (name) => {
  assert.deepEqual(resourceModel(parseResources(`${name}:2`)), { cpus: 0, gpus: 0, mem: 0, disk: 0, [name]: 2 });

  const attributes = attributeMap({ hostname: 'a', attributes: [{ name, type: 'TEXT', text: 'x' }] });
  assert.deepEqual(attributes, { [name]: 'x' });
});

testNames('an amount in a flag is kept', (name) => {
  assert.deepEqual(AMOUNTS.read(`${name}:1`, '--limit'), { [name]: 1 });
});

testNames('an unknown isolator is refused', (name) => {
  assert.throws(() => ISOLATION.read(name, '--isolation'), /unknown isolator/);
});

testNames('a guarantee needs no limit', (name) => {
  assert.equal(validateQuota({ role: 'a', guarantees: { [name]: 1 }, limits: {} }), null);
});

testNames('a simulation keeps a limit without a guarantee', (name) => {
  const limits = { [name]: 2 };
  const [quota] = replaceGuarantees([{ role: 'a', limits }], [{ role: 'a', guarantees: { cpus: 1 } }]);
  assert.deepEqual(quota!.limits, limits);
});

testNames('a simulation adds up a resource', (name) => {
  assert.deepEqual(amountsOf(`${name}:2;${name}(a):1`), { [name]: 3 });
});

test("a module's option with the name of an inherited property has its default", () => {
  const option = { type: 'number', default: 3, about: '' } as const;
  const given = Object.create({ size: 4 });
  assert.deepEqual(readOptions({ valueOf: option, size: option }, given), { valueOf: 3, size: 4 });
});

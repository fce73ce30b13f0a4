/** Choosing devices by model. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RE2JS } from 're2js';
import { programSize } from '../../src/allocator/filters/offer-constraints-cost.js';
import { hasModel, modelPattern, modelsText } from '../../src/resources/devices.js';
import fc from '../property.js';

const textOf = (...models: string[]): string =>
  modelsText(models.map((model) => ({ resource: 'gpus', id: model, model, nodes: [] })));

test('a model is selected by whole words of its name, in any case', () => {
  const cases: [models: string[], matching: string[], others: string[]][] = [
    [['NVIDIA A100-SXM4-80GB'], ['a100', 'A100 80GB', 'NVIDIA A100-SXM4-80GB', 'h100|a100'], ['a10', 'a100 40gb']],
    [
      ['NVIDIA L40S', 'Tesla T4'],
      ['l40s', 't4'],
      ['l4', 'l40', 'nvidia t4'],
    ],
    [['NVIDIA A100 MIG 1g.10gb'], ['1g.10gb', 'a100 1g.10gb', 'NVIDIA A100 MIG 1g.10gb'], ['a100', '10gb', '1gx10gb']],
    [[''], [], ['a100']],
  ];
  for (const [models, matching, others] of cases) {
    assert.deepEqual(
      [...matching, ...others].filter((wanted) => hasModel(textOf(...models), wanted)),
      matching,
    );
  }
});

test('a device without a model does not hide the others of its agent', () => {
  for (const text of [textOf('L4', ''), textOf('', 'L4')]) assert.ok(hasModel(text, 'l4'));
  assert.equal(textOf('', ''), '');
});

test('the whole name of a card selects it, as nvidia-smi and as Slurm write it', () => {
  const name = 'NVIDIA RTX PRO 6000 Blackwell Server Edition';
  const text = textOf(name);

  assert.ok(hasModel(text, name));
  assert.ok(hasModel(text, 'nvidia_rtx_pro_6000_blackwell_server_edition'));
  assert.ok(!hasModel(textOf('NVIDIA RTX PRO 6000 Blackwell Workstation Edition'), name));
});

test('every accepted model is an expression that masters accept, and that means the same to them', async () => {
  const name = fc.stringMatching(/^[ab1 .|(*-]{0,50}$/);
  const longest = ['NVIDIA A100-SXM4-80GB MIG 1g.10gb', 'a '.repeat(10), 'a|'.repeat(9) + 'b', 'a'.repeat(70)];
  longest.push('a '.repeat(25), 'a|'.repeat(24) + 'b', 'a'.repeat(74));
  await fc.assert(
    fc.property(name, name, (wanted, model) => {
      let pattern: string;
      try {
        pattern = modelPattern(wanted);
      } catch (error) {
        return assert.match((error as Error).message, /^INVALID_ARGUMENT/);
      }
      const compiled = RE2JS.compile(pattern);
      assert.ok(programSize(compiled) <= 100, `${programSize(compiled)}`);
      for (const text of [textOf(model), textOf(wanted)]) assert.equal(compiled.matches(text), hasModel(text, wanted));
    }),
    { examples: longest.map((wanted): [string, string] => [wanted, '']) },
  );
});

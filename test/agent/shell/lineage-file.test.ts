/** The file with the tokens of a work directory shows whether that was copied. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { MAX_TOKENS } from '../../../src/agent/core/identity.js';
import { readLineage, writeLineage } from '../../../src/agent/shell/lineage-file.js';

const tokens = Array.from({ length: MAX_TOKENS }, (_, n) => String(n).padStart(8, 'x'));
const lineage = { serial: 2 ** 40, tokens, minutes: 2 ** 40, isCopy: false };
const RECORD = { type: 'LINEAGE', lineage, isAccepted: true } as const;

test('a copied directory is recognized until it writes, and a renamed one is not taken for a copy', (t) => {
  const root = mkdtempSync(join(tmpdir(), 'lineage-'));
  t.after(() => rmSync(root, { recursive: true }));
  const recordIn = (name: string) => readLineage(join(root, name)).entries[0][1];
  mkdirSync(join(root, 'original'));
  writeLineage(join(root, 'original'), RECORD);

  cpSync(join(root, 'original'), join(root, 'copy'), { recursive: true, preserveTimestamps: true });
  renameSync(join(root, 'original'), join(root, 'renamed'));
  assert.deepEqual([recordIn('renamed'), recordIn('copy')], [RECORD, { ...RECORD, isCopied: true }]);

  writeLineage(join(root, 'copy'), RECORD);
  assert.deepEqual(recordIn('copy'), RECORD);
});

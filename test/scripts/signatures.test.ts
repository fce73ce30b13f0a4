/** What the types of the package are collected from. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { signaturesOf } from '../../scripts/lib/signatures.mjs';

const kept = (...lines: string[]): string[] => signaturesOf('a.ts', lines.join('\n')).trim().split('\n');

test('bodies of functions with a return type go, with the imports and functions that only they use', () => {
  const lines = kept(
    "import { type Port } from './port.js';",
    "import { listen } from './net.js';",
    'function open(): void { listen(); }',
    '/** Starts. */',
    'export function start(port: Port): void { open(); }',
  );
  assert.deepEqual(lines, [
    "import { type Port } from './port.js';",
    '/** Starts. */',
    'export function start(port: Port): void{}',
  ]);
});

test('everything that an inferred type depends on stays', () => {
  const lines = ["import * as net from './net.js';", 'function open() { return net.x; }', 'export const a = open();'];
  assert.deepEqual(kept(...lines), lines);
});

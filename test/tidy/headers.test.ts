/** Tests check-headers.ts with examples, then checks the project. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkFirstParagraphs } from './check-headers.js';
import { assertTidy, projectFiles, show, type TextFile } from './sources.js';

const file = (text: string): TextFile[] => [{ path: 'src/base/x.ts', text }];

test('finds files that do not start with a comment', () => {
  assert.match(show(checkFirstParagraphs(file("import x from 'y';\n/** What it is and why. */"))), /does not start/);
  assert.match(show(checkFirstParagraphs(file('/** x */\nf();'))), /does not start/);
  assert.equal(show(checkFirstParagraphs(file('#!/usr/bin/env node\n/** The words without a domain. */'))), '');
  assert.equal(show(checkFirstParagraphs(file('// What this is,\n// and why.\nf();'))), '');
});

test('all source files start with a comment', () => {
  assertTidy(checkFirstParagraphs(projectFiles(/^(src|native|bench|scripts|test)\/.*\.(tsx?|mjs|cc|h)$/)));
});

/** The examples of a page of the documentation, for tests that run them as they stand there. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../scripts/lib/process.mjs';

/** The text of a section, without its subsections. */
export function sectionOf(page: string, heading: string): string {
  const text = readFileSync(join(ROOT, 'docs', page), 'utf8');
  const [, section] = text.split(new RegExp(`^#+ ${heading}\n`, 'm'));
  assert.ok(section !== undefined, `docs/${page} has a section "${heading}"`);
  return section.split(/^##+ /m)[0]!;
}

/** The fenced blocks of a section, in order. */
export function blocksOf(page: string, heading: string): string[] {
  return [...sectionOf(page, heading).matchAll(/^```\w*\n(.*?)^```$/gms)].map(([, block]) => block!);
}

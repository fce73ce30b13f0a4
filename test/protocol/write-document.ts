/**
 * Writes docs/reference/protocol.md, and the fields of jobs in docs/reference/jobs.md; with --check it only reports
 * whether the files are up to date.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { jobSpec } from '../../src/protocol/messages/job.js';
import { nodeOf } from '../../src/protocol/schema/shape.js';
import { protocolDocument } from './document.js';

const FIELDS = /(?<=<!-- fields -->\n).*?(?=<!-- end of fields -->)/s;

/** The rows of the fields of an object, each followed by those inside it. */
function rowsOf(node: ReturnType<typeof nodeOf>, prefix: string): string[] {
  if (node.kind === 'list') return rowsOf(node.item, `${prefix.slice(0, -1)}[].`);
  return (node.kind === 'object' ? node.fields : []).flatMap(({ name, node: inner }) =>
    [`| \`${prefix}${name}\` | ${inner.description} |`, ...rowsOf(inner, `${prefix}${name}.`)]);
}

/** The table of the fields of a job. */
function withJobFields(page: string): string {
  const rows = rowsOf(nodeOf(jobSpec), '');
  return page.replace(FIELDS, () => ['| field | meaning |', '| --- | --- |', ...rows, ''].join('\n'));
}

const PAGES = {
  'docs/reference/protocol.md': protocolDocument,
  'docs/reference/jobs.md': withJobFields,
} as const;

for (const [path, write] of Object.entries(PAGES)) {
  const before = readFileSync(path, 'utf8');
  const wanted = write(before);
  if (!process.argv.includes('--check')) writeFileSync(path, wanted);
  else if (before !== wanted) {
    process.stdout.write(`${path} is out of date: run npm run protocol and commit it\n`);
    process.exitCode = 1;
  }
}

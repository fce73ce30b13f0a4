/**
 * `npm run figures [-- WORD …]`: repeats all measurements of the manual, or those whose name starts with a WORD. If no
 * name does, it selects those with the WORD in their command; `headline` selects those of the README.
 * It then writes the tables and charts from the stored results. `--redraw` measures nothing.
 */
import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { HEADLINE, measure, type MeasurementName, MEASUREMENTS } from './measurements.js';
import { generatedFiles } from './pages.js';

const EXIT_USAGE = 64;

const { values, positionals: words } = parseArgs({ options: { redraw: { type: 'boolean' } }, allowPositionals: true });
const names = Object.keys(MEASUREMENTS) as MeasurementName[];

function matches(name: MeasurementName, word: string): boolean {
  if (word === 'headline') return HEADLINE.some((start) => name.startsWith(start));

  const isName = names.some((other) => other.startsWith(word));
  return isName ? name.startsWith(word) : MEASUREMENTS[name].command.includes(word);
}

const unknown = words.find((word) => !names.some((name) => matches(name, word)));
if (unknown !== undefined) {
  console.error(`no measurement matches "${unknown}"; use some of headline, ${names.join(', ')}`);
  process.exit(EXIT_USAGE);
}

const chosen = names.filter((name) => words.length === 0 || words.some((word) => matches(name, word)));
if (values.redraw !== true) measure(chosen);

for (const [path, content] of generatedFiles()) writeFileSync(path, content);

/** Renders a report as one self-contained HTML file that works offline, in print and without script. */
import { barChart } from './bar-chart.js';
import { lineChart } from './line-chart.js';
import { attribute, escaped } from '../../charts/markup.js';
import type { Facts, Part, Report, Section } from './report.js';
import { SCRIPT, STYLE } from './style.js';
import { comparison, table } from './table.js';

/** Minimum number of sections for a navigation bar. */
const MIN_SECTIONS_FOR_NAVIGATION = 4;

function factList({ facts }: Facts): string {
  const items = facts.map(([name, value]) => `<div><dt>${escaped(name)}</dt><dd>${escaped(value)}</dd></div>`);
  return `<dl>${items.join('')}</dl>`;
}

function partOf(part: Part): string {
  switch (part.kind) {
    case 'lines':
      return lineChart(part);
    case 'bars':
      return barChart(part);
    case 'facts':
      return factList(part);
    case 'table':
      return table(part);
    case 'comparison':
      return comparison(part);
    case 'text':
      return `<p${attribute('class', part.tone)}>${escaped(part.text)}</p>`;
  }
}

function idOf(section: Section): string {
  return section.id ?? section.title.toLowerCase().replace(/[^a-z0-9]+/g, '-');
}

function sectionOf(section: Section): string {
  const about = section.about === undefined ? '' : `<p class="note">${escaped(section.about)}</p>`;
  return (
    `<section id="${escaped(idOf(section))}"><h2>${escaped(section.title)}</h2>${about}` +
    `<div class="parts">${section.parts.map(partOf).join('\n')}</div></section>`
  );
}

/** A line must not break between a number and its unit. */
function withUnitsAttached(text: string): string {
  return text.replace(/(?<=\d) (?=(?:[nµm]?s|min|h|[kMG]B|%)(?![a-z]))/g, '\u00a0');
}

/** The complete file. */
export function reportPage({ title, answer, chart, sections }: Report): string {
  const links = sections.map((section) => {
    return `<a href="#${escaped(idOf(section))}">${escaped(section.id ?? section.title)}</a>`;
  });
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>${escaped(title)}</title><style>${STYLE}</style></head><body>
<header><h1>${escaped(title)}</h1>
<p class="answer">${escaped(withUnitsAttached(answer))}</p>
${chart === undefined ? '' : partOf(chart)}</header>
${sections.length < MIN_SECTIONS_FOR_NAVIGATION ? '' : `<nav>${links.join(' · ')}</nav>`}
<main>${sections.map(sectionOf).join('\n')}</main>
<script>${SCRIPT}</script>
</body></html>
`;
}

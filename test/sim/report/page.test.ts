/** Reports: escaping, self-contained pages, the structure of a small chart, tables and comparisons. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { barChartFile } from '../../../src/sim/report/bar-chart.js';
import { reportPage } from '../../../src/sim/report/page.js';
import type { Part, Report } from '../../../src/sim/report/report.js';

const EVIL = `<script>alert("1")</script>'&`;

function pageOf(...parts: Part[]): string {
  return reportPage({ title: 'Run', answer: 'It ran.', sections: [{ title: 'One', parts }] });
}

test('all texts of a report are escaped', () => {
  const series = [
    {
      name: EVIL,
      levels: [EVIL],
      points: [
        [0, 1],
        [1, 2],
      ] as const,
    },
  ];
  const bars = { label: EVIL, value: 1, text: EVIL, color: EVIL };
  const cell = { value: EVIL, hint: EVIL };
  const parts: Part[] = [
    { kind: 'lines', title: EVIL, unit: EVIL, xUnit: EVIL, series, marks: [{ at: 1, text: EVIL }] },
    { kind: 'lines', title: EVIL, unit: EVIL, series, limits: [{ value: 1, text: EVIL }], scale: 'log' },
    { kind: 'bars', title: EVIL, unit: EVIL, groups: [{ label: EVIL, bars: [bars] }], key: [bars] },
    { kind: 'table', title: EVIL, columns: [{ title: EVIL }, { title: EVIL, unit: EVIL }], rows: [[cell, 1], [EVIL]] },
    { kind: 'comparison', title: EVIL, runs: [EVIL, EVIL], rows: [{ name: EVIL, unit: EVIL, values: [1, 2] }] },
    { kind: 'facts', facts: [[EVIL, EVIL]] },
    { kind: 'text', text: EVIL },
  ];
  const sections = Array.from({ length: 4 }, (_, i) => ({ id: `${EVIL}${i}`, title: EVIL, about: EVIL, parts }));
  const report: Report = { title: EVIL, answer: EVIL, chart: parts[2], sections };
  const html = reportPage(report);
  assert.equal(html.split('<script>').length, 2, 'one script, its own');
  assert.doesNotMatch(html, /alert\("|'&(?!#39|amp)/);
  assert.ok(html.includes('&lt;script&gt;alert(&quot;1&quot;)&lt;/script&gt;&#39;&amp;'));
});

test('a page is self-contained', () => {
  const html = pageOf({ kind: 'lines', title: 'Launches', unit: 'tasks/s', series: [{ name: 'a', points: [[0, 1]] }] });
  assert.doesNotMatch(html, /(src|href)="(?!#)|url\(|@import|https?:/);
});

test('the structure of a small chart', () => {
  const points = [
    [0, 1, 4],
    [1000, 2, 8],
    [2000, null, null],
    [3000, 1, 2],
  ] as const;
  const series = [{ name: 'offers', levels: ['p50', 'p99'], points }];
  const html = pageOf({ kind: 'lines', title: 'Latency', unit: 'ms', series });
  const figure = html.slice(html.indexOf('<figure'), html.indexOf('</figure>'));
  assert.match(figure, /<figcaption>Latency<\/figcaption>.*<i class="c0"><\/i>offers \(p50, p99\)/s);
  assert.match(figure, /aria-label="Latency\. offers: 1 ms to 8 ms"/);
  assert.deepEqual(
    [...figure.matchAll(/<path class="(\w+) c0".*? d="([^"]+)"/g)].map((match) => match.slice(1)),
    [
      ['band', 'M52,126L218.7,26L218.7,176L52,201'],
      ['edge', 'M52,126L218.7,26'],
      ['line', 'M52,201L218.7,176'],
      ['band', 'M552,176L552,201'],
      ['edge', 'M552,176Z'],
      ['line', 'M552,201Z'],
    ],
  );
  const titles = [...figure.matchAll(/<title>([^<]+)<\/title>/g)].map((match) => match[1]);
  assert.deepEqual(titles, [
    '0 ms\noffers: p50 1 ms, p99 4 ms',
    '1 s\noffers: p50 2 ms, p99 8 ms',
    '3 s\noffers: p50 1 ms, p99 2 ms',
  ]);
});

test('a bar chart as a file has its namespace, style and legend; four times the value is four times as long', () => {
  const bars = [1, 2, 4].map((value) => ({ label: 'native', value, color: 0 }));
  const key = [{ text: 'native', color: 0 }];
  const file = barChartFile({ kind: 'bars', title: 'Rounds', unit: 'ms', groups: [{ label: 'round', bars }], key });

  assert.match(file, /^<svg xmlns="http:\/\/www.w3.org\/2000\/svg".*<style>.*>Rounds<.*>■ native<.*<\/svg>\n$/);
  const widths = [...file.matchAll(/<rect [^>]*width="([\d.]+)"/g)].map(([, width]) => Number(width));
  assert.deepEqual(
    widths.map((width) => (width / widths[0]).toFixed(1)),
    ['1.0', '2.0', '4.0'],
  );
});

test('runs are compared with the first one, and only clear differences have a color', () => {
  const rows = [
    { name: 'launches', unit: 'tasks/s', shifts: [null, { kind: 'better' }], values: [10_000, 12_500] },
    { name: 'memory', unit: 'bytes', shifts: [null, { kind: 'worse' }], values: [1e9, 1.5e9] },
    { name: 'alike', unit: 'ms', shifts: [null, { kind: 'undecided' }], values: [100, 170] },
    { name: 'unknown', unit: 'ms', values: [null, 3] },
  ] as const;
  const html = pageOf({ kind: 'comparison', runs: ['main', 'branch'], rows });
  const cells = [...html.matchAll(/<t[dh]\b[^>]*>[^<]*/g)].map(([cell]) => cell.replace(/ scope="\w+"/, ''));
  assert.deepEqual(cells, [
    '<th class="text">',
    '<th>main',
    '<th>branch',
    '<th>vs main',
    '<th>launches',
    '<td>10,000 tasks/s',
    '<td>12,500 tasks/s',
    '<td class="good">1.25×, better',
    '<th>memory',
    '<td>1 GB',
    '<td>1.5 GB',
    '<td class="bad">1.50×, worse',
    '<th>alike',
    '<td>100 ms',
    '<td>170 ms',
    '<td>1.70×, undecided',
    '<th>unknown',
    '<td>',
    '<td>3 ms',
    '<td>',
  ]);
});

test('with more than two runs the ratios follow the values', () => {
  const rows = [
    { name: 'wait', unit: 'ms', shifts: [null, { kind: 'better' }, null], values: [100, 50, null] },
  ] as const;
  const html = pageOf({ kind: 'comparison', runs: ['a', 'b', 'c'], rows });
  assert.match(html, /<th scope="col">a \(1×\)<\/th><th scope="col">b<\/th>/);
  assert.match(html, /<td>100 ms<\/td><td class="good">50 ms \(0\.50×, better\)<\/td><td><\/td>/);
});

/** The text of `/metrics`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gauge, MAX_SERIES, MetricsExporter, type Sample } from '../../../src/platform/telemetry/typed-metrics.js';

test('a metric has a limited number of series, and only those of the latest scrape', async () => {
  const exporter = new MetricsExporter([gauge<Sample[]>('queue', 'Waiting.', ['role'], (samples) => samples)]);
  const many = await exporter.print(Array.from({ length: MAX_SERIES + 3 }, (_, i) => [i, `r${i}`]));
  assert.equal(many.match(/^queue\{/gm)?.length, MAX_SERIES);
  assert.match(many, /^mete_metrics_dropped_series 3$/m);

  assert.deepEqual((await exporter.print([[2, 'a"b']])).match(/^queue.*/gm), ['queue{role="a\\"b"} 2']);
});

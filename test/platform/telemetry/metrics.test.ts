/** Metrics in Prometheus format and as a snapshot; metrics of the process. */
import assert from 'node:assert/strict';
import { text as textOf } from 'node:stream/consumers';
import test from 'node:test';
import fc from '../../property.js';
import { watchProcess } from '../../../src/platform/telemetry/process-metrics.js';
import { type Metrics, prometheusPieces, snapshotPieces } from '../../../src/platform/telemetry/prometheus.js';

/** Without the lines of help, which repeat the names. */
async function prometheusText(...groups: Metrics[]): Promise<string> {
  return (await textOf(prometheusPieces(groups))).replace(/^# HELP (\S+) \1\n/gm, '');
}

test('[F28] converts roles and resources in metric names to Prometheus labels', async () => {
  const text = await prometheusText({
    'master/tasks_running': 3,
    'allocator/mesos/allocation_run_ms/p99': 0.25,
    'allocator/mesos/roles/eng/ads/shares/dominant': 0.5,
    'allocator/mesos/roles/*/shares/dominant': 0,
    'allocator/mesos/offer_filters/roles/a"b\\c/active': 1,
    'allocator/mesos/quota/roles/a/b/resources/cpus/guarantee': 2,
    'allocator/mesos/resources/mem/total': 1e21,
    'master/frameworks/my%20name/M-0000/tasks/active/task_running': 1,
    'master/frameworks/f/M-1/roles/eng/web/suppressed': 1,
    'master/frameworks/f/M-1/roles/eng_web/suppressed': 0,
    'master/task_failed/source_agent/reason_gc_error': 7,
    '0/x-y': NaN,
    a: Infinity,
    b: -Infinity,
  });
  assert.equal(
    text,
    `# TYPE _0_x_y untyped
_0_x_y Nan
# TYPE a untyped
a +Inf
# TYPE allocator_mesos_allocation_run_ms_p99 untyped
allocator_mesos_allocation_run_ms_p99 0.25
# TYPE allocator_mesos_offer_filters_roles_active untyped
allocator_mesos_offer_filters_roles_active{role="a\\"b\\\\c"} 1
# TYPE allocator_mesos_quota_roles_guarantee untyped
allocator_mesos_quota_roles_guarantee{role="a/b",resource="cpus"} 2
# TYPE allocator_mesos_resources_total untyped
allocator_mesos_resources_total{resource="mem"} 1e+21
# TYPE allocator_mesos_roles_shares_dominant untyped
allocator_mesos_roles_shares_dominant{role="eng/ads"} 0.5
allocator_mesos_roles_shares_dominant{role="*"} 0
# TYPE b untyped
b -Inf
# TYPE master_frameworks_suppressed untyped
master_frameworks_suppressed{name="f",framework="M-1",role="eng/web"} 1
master_frameworks_suppressed{name="f",framework="M-1",role="eng_web"} 0
# TYPE master_frameworks_tasks_active_task_running untyped
master_frameworks_tasks_active_task_running{name="my%20name",framework="M-0000"} 1
# TYPE master_task_failed untyped
master_task_failed{source="agent",reason="gc_error"} 7
# TYPE master_tasks_running untyped
master_tasks_running 3
`,
  );
  assert.equal(await prometheusText({}), '');
  assert.equal(await prometheusText({ valueOf: 1 }), '# TYPE valueOf untyped\nvalueOf 1\n');
  assert.equal(await prometheusText({ 'a/b': 1, 'a.b': 2 }), '# TYPE a_b untyped\na_b 1\n');
});

test('prints valid Prometheus text without duplicate samples for any names', async () => {
  await fc.assert(
    fc.property(fc.dictionary(fc.string(), fc.double()), async (figures) => {
      const samples = new Set<string>();
      for (const line of (await prometheusText(figures)).split('\n').slice(0, -1)) {
        if (line.startsWith('#')) {
          assert.match(line, /^# TYPE [a-zA-Z_:][a-zA-Z0-9_:]* untyped$/);
          continue;
        }
        const match = /^([a-zA-Z_:][a-zA-Z0-9_:]*(?:\{.*\})?) (Nan|[+-]Inf|-?[\d.]+(?:e[+-]\d+)?)$/s.exec(line);
        assert.ok(match, line);
        assert.ok(!samples.has(match[1]!));
        samples.add(match[1]!);
      }
    }),
  );
});

test('[F28] sorts the snapshot and omits infinite values', async () => {
  const snapshot = (...groups: Metrics[]): string => [...snapshotPieces(groups)].join('');
  assert.equal(snapshot({ b: 2, a: 1, c: NaN, d: Infinity }), '{"a":1,"b":2}');
  assert.equal(snapshot(), '{}');
  assert.equal(snapshot({ a: NaN }, {}), '{}');
  const twice = snapshot({ a: 1, b: 1 }, { a: 1, c: 1 });
  assert.deepEqual(JSON.parse(twice), { a: 1, b: 1, c: 1 }, 'a name in two groups does no harm');
  await fc.assert(
    fc.property(
      fc.dictionary(fc.string(), fc.double()),
      fc.iterator(fc.nat(4), { minLength: Infinity }),
      (figures, dice) => {
        const groups = Array.from({ length: 5 }, () => Object.create(null) as Record<string, number>);
        for (const [name, value] of Object.entries(figures)) groups[dice.next().value as number]![name] = value;
        const sorted = Object.entries(figures).filter(([, value]) => Number.isFinite(value));
        sorted.sort(([a], [b]) => (a < b ? -1 : 1));
        const text = sorted.map(([name, value]) => `${JSON.stringify(name)}:${value}`).join(',');
        assert.equal(snapshot(...groups), `{${text}}`);
      },
    ),
  );
});

test('reports the maximum event loop delay of the last second to all clients', async () => {
  let nowMs = 0;
  const watch = watchProcess(() => nowMs);
  const latestDelay = (): number => watch.read()['process/event_loop_delay_ms/latest']!;
  try {
    await new Promise((resolve) => setTimeout(resolve, 20)); // what was waited for counts from the first look on
    for (const endMs = performance.now() + 100; performance.now() < endMs;);
    await new Promise((resolve) => setTimeout(resolve, 20));
    nowMs = 1000;
    const longest = latestDelay();
    assert.ok(longest > 50, `${longest}`);
    nowMs = 1500;
    assert.equal(latestDelay(), longest);
    nowMs = 2000;
    assert.equal(latestDelay(), 0, 'no delay since then');
    assert.ok(watch.read()['process/event_loop_delay_ms/max']! >= longest, 'others see all of a minute');
  } finally {
    watch.stop();
  }
});

test('reports metrics of machine and process', () => {
  let nowMs = 0;
  const watch = watchProcess(() => nowMs);
  try {
    const figures = watch.read();
    nowMs = 61_000;
    const names = Object.keys(watch.read());
    assert.deepEqual(Object.keys(figures), names);
    for (const name of ['cpus_total', 'load_1min', 'load_5min', 'load_15min', 'mem_total_bytes', 'mem_free_bytes']) {
      assert.ok(names.includes(`system/${name}`), name);
    }
    for (const [name, value] of Object.entries(figures)) assert.ok(Number.isFinite(value) && value >= 0, name);
    assert.ok(figures['process/rss_bytes']! > figures['process/heap_used_bytes']!);
    assert.ok(figures['system/cpus_total']! >= 1);
  } finally {
    watch.stop();
  }
});

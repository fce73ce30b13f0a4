/** How fast an executor adds threads. */
import assert from 'node:assert/strict';
import { availableParallelism } from 'node:os';
import { test } from 'node:test';
import { MIN_HEAP_MB } from '../../../../src/agent/executor/modules/module-run.js';
import { createSlots } from '../../../../src/agent/executor/modules/slots.js';
import { createHttpClient } from '../../../../src/platform/http/client.js';
import { until } from '../../../wait.js';

test('only as many threads start at once as there are processors, and the next follows when one has started', async (t) => {
  const wanted = availableParallelism() + 1;
  const http = createHttpClient();
  const slots = createSlots(http, occupyAll);
  t.after(() => slots.close());
  t.after(() => http.close());

  function occupyAll() {
    const take = () => slots.take(MIN_HEAP_MB, wanted);
    for (let slot = take(); slot !== null; slot = take()) slot.busy = true;
  }

  occupyAll();
  assert.equal(slots.count, availableParallelism());
  await until(() => slots.count === wanted);
});

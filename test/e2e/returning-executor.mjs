/**
 * A custom executor over HTTP that follows the guide of Mesos: after a disconnect it resubscribes with its
 * unacknowledged tasks and updates. The behaviour of a task depends on its name: `works` ends after the reconnect,
 * `ends` during the disconnect; `silent` has no update before it.
 */
import { appendFileSync } from 'node:fs';

const { MESOS_AGENT_ENDPOINT = '', MESOS_EXECUTOR_ID, MESOS_FRAMEWORK_ID } = process.env;
const ids = { executor_id: { value: MESOS_EXECUTOR_ID }, framework_id: { value: MESOS_FRAMEWORK_ID } };
const PAUSE_MS = 100;

/** Tasks without an acknowledged update, and unacknowledged updates. @type {Map<string, any>} */
const tasks = new Map();
/** @type {Map<string, any>} */
const updates = new Map();

/** @param {object} call */
function post(call) {
  const headers = { 'content-type': 'application/json', accept: 'application/json' };
  const body = JSON.stringify({ ...ids, ...call });
  return fetch(`http://${MESOS_AGENT_ENDPOINT}/api/v1/executor`, { method: 'POST', headers, body });
}

/** @type {(name: string, state: string) => Promise<void>} */
async function sendUpdate(name, state) {
  const uuid = Buffer.from(crypto.getRandomValues(new Uint8Array(16))).toString('base64');
  const status = { task_id: { value: name }, state, source: 'SOURCE_EXECUTOR', uuid, timestamp: Date.now() / 1000 };
  updates.set(uuid, { status });
  // Failed calls are part of the next subscription.
  await post({ type: 'UPDATE', update: { status } }).catch(() => undefined);
}

/** @param {any} event */
async function handle(event) {
  if (event.type === 'ACKNOWLEDGED') {
    updates.delete(event.acknowledged.uuid);
    tasks.delete(event.acknowledged.task_id.value);
  }
  if (event.type === 'SHUTDOWN') process.exit(0);
  if (event.type !== 'LAUNCH') return;
  const { task } = event.launch;
  tasks.set(task.task_id.value, task);
  appendFileSync('launches', `${task.task_id.value}\n`);
  if (task.task_id.value !== 'silent') await sendUpdate(task.task_id.value, 'TASK_RUNNING');
}

/** Reads events until the stream ends. @param {ReadableStream<Uint8Array>} stream */
async function listen(stream) {
  let left = '';
  for await (const chunk of stream) {
    left += Buffer.from(chunk).toString('latin1');
    for (let at = left.indexOf('\n'); at >= 0; at = left.indexOf('\n')) {
      const end = at + 1 + Number(left.slice(0, at));
      if (left.length < end) break;
      await handle(JSON.parse(left.slice(at + 1, end)));
      left = left.slice(end);
    }
  }
}

for (let subscriptions = 0; ;) {
  const known = { unacknowledged_tasks: [...tasks.values()], unacknowledged_updates: [...updates.values()] };
  const answer = await post({ type: 'SUBSCRIBE', subscribe: known }).catch(() => null);
  if (answer?.status === 200 && answer.body !== null) {
    const listening = listen(answer.body).catch(() => undefined);
    if (++subscriptions === 2) for (const name of ['works', 'silent']) await sendUpdate(name, 'TASK_FINISHED');
    await listening;
    if (subscriptions === 1) await sendUpdate('ends', 'TASK_FINISHED');
  }
  await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
}

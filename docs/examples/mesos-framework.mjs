/**
 * A framework on the npm package mesos-framework: runs three tasks, then tears itself down.
 * Run it with: node docs/examples/mesos-framework.mjs 127.0.0.1:5050
 */
import { createRequire } from 'node:module';
import './one-record-per-event.mjs';

const { Scheduler, Mesos } = createRequire(import.meta.url)('mesos-framework');

const [masterUrl, port] = (process.argv[2] ?? '127.0.0.1:5050').split(':');
// The arguments of CommandInfo are: URIs, environment, shell, value, arguments, user.
const commandInfo = new (Mesos.getMesos().CommandInfo)(null, null, true, 'echo hello from $HOST', null, null);
const scheduler = new Scheduler({
  masterUrl,
  port,
  frameworkName: 'hello',
  // Heartbeats come every 15 s. With the default timeout of 10 s the client reconnects again and again.
  masterConnectionTimeout: 60,
  logging: { level: 'error' },
  tasks: { hello: { instances: 3, commandInfo, resources: { cpus: 0.1, mem: 32, ports: 0, disk: 0 } } },
});

let finished = 0;
scheduler.on('ready', () => scheduler.subscribe());
scheduler.on('subscribed', () => console.log(`framework ${scheduler.frameworkId}`));
// Otherwise the rest of an accepted offer is declined for five seconds.
scheduler.on('sent_accept', () => scheduler.revive());
scheduler.on('update', (/** @type {{ status: { task_id: { value: string }, state: string } }} */ update) => {
  const { status } = update;
  console.log(`${status.task_id.value} ${status.state}`);
  if (status.state === 'TASK_FINISHED' && ++finished === 3) scheduler.teardown();
});
// TEARDOWN closes the stream, which is reported as an error, too.
scheduler.on('error', (/** @type {Error} */ error) => console.error(error.message));
scheduler.on('sent_teardown', () => process.exit(0));

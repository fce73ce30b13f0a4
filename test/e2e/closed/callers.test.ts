/** Tries every route, call and message of a master and an agent with default settings, as each kind of caller. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import * as fc from 'fast-check';
import { processRoutes } from '../../../src/platform/http/process-routes.js';
import { externalAddress } from '../../../src/platform/transport/external-address.js';
import { AGENT_CALLS as OF_AGENTS, AGENT_EVENTS } from '../../../src/protocol/messages/agent.js';
import { AGENT_OPERATOR_CALLS } from '../../../src/protocol/messages/agent-operator.js';
import { EXECUTOR_CALLS } from '../../../src/protocol/messages/executor.js';
import type { Message, MessageType } from '../../../src/protocol/messages/messages.js';
import { OPERATOR_CALLS } from '../../../src/protocol/messages/operator.js';
import { SCHEDULER_CALLS } from '../../../src/protocol/messages/scheduler.js';
import { missing } from '../../platform/ha/server-process.js';
import { messagesOf } from '../../protocol/arbitraries.js';
import { type Cluster, PORTABLE, startCluster } from '../cluster.js';
import { openGround, waitFor } from '../ground.js';
import { answersTo, callersOf, statusOf } from './callers.js';
import {
  ADMITTED,
  AGENT_CALLS,
  AGENT_ROUTES,
  type Level,
  MASTER_CALLS,
  MASTER_ROUTES,
  type Table,
} from './route-table.js';

const canPose = process.getuid?.() === 0 && externalAddress() !== '127.0.0.1';
const skip = !canPose && missing('it takes root and a second address to pose as other accounts and machines');

function rowsOf(table: Table) {
  return Object.entries(table).flatMap(([level, rows]) =>
    rows.map((row) => ({
      level: level as Level,
      request: [row].flat()[0] as string,
      body: typeof row === 'string' ? undefined : row[1],
    })),
  );
}

const pathFor = (pattern: string): string => pattern.replace('/jobs/:name', '/jobs/NAME').replace(/:\w+|\*/g, 'x');

describe('the callers of a closed cluster', { skip }, () => {
  let cluster: Cluster;
  let callers: Awaited<ReturnType<typeof callersOf>>;
  let agent: string;

  before(async () => {
    const ground = await openGround();
    cluster = await startCluster(ground, PORTABLE, { agents: 1 });
    callers = await callersOf(ground, cluster.master);
    agent = cluster.agents[0]!.address;
  });
  after(() => cluster.ground.close());

  /** The routes that a server has, as `METHOD path`; only the path if one handler takes all methods. */
  async function routesAt(server: string, id: string): Promise<string[]> {
    const help = await (await fetch(`http://${server}/help/${id}`)).text();
    const own = [...help.matchAll(/^> \[\/[^/]+(\S*?)\]\[/gm)].map(([, path]) => path!);
    const routes = [];
    for (const path of [...own, ...processRoutes({} as never).map((route) => route.path)]) {
      const response = await fetch(`http://${server}${pathFor(path)}`, { method: 'OPTIONS', redirect: 'manual' });
      const methods = response.status === 204 ? response.headers.get('allow')!.split(', ') : [''];
      const isAlias = (method: string) => method === 'POST' && methods.join() === 'GET,POST,HEAD,OPTIONS';
      routes.push(
        ...methods.filter((one) => !/HEAD|OPTIONS/.test(one) && !isAlias(one)).map((one) => `${one} ${path}`),
      );
    }
    return routes;
  }

  async function admittedTo(server: string, method: string, path: string, body: unknown): Promise<string[]> {
    const names = [];
    // The operators come last, because a change that has been made may be invalid for the next caller.
    for (const [name, caller] of Object.entries(callers).reverse()) {
      const own = typeof body === 'object' ? JSON.parse(JSON.stringify(body).replace('NAME', name)) : body;
      const status = await statusOf(caller, server, method, path.replace('NAME', name), own);
      if (![401, 403, 429].includes(status)) names.push(name);
    }
    return names.sort();
  }

  async function checkTable(table: Table, send: (request: string, body: unknown) => Promise<string[]>): Promise<void> {
    const wrong = [];
    for (const { level, request, body } of rowsOf(table)) {
      const admitted = (await send(request, body)).join();
      if (admitted !== [...ADMITTED[level]].sort().join())
        wrong.push(`${request} is for ${level}, but admits ${admitted}`);
    }
    assert.deepEqual(wrong, []);
  }

  for (const [id, routes, calls, types] of [
    ['master', MASTER_ROUTES, MASTER_CALLS, OPERATOR_CALLS],
    ['slave(1)', AGENT_ROUTES, AGENT_CALLS, AGENT_OPERATOR_CALLS],
  ] as const) {
    const server = (): string => (id === 'master' ? cluster.master : agent);

    test(`each route and call of ${id} has a row`, async () => {
      const rows = rowsOf(routes).map(({ request }) => request.replace(/\?.*/, ''));
      assert.deepEqual(
        (await routesAt(server(), id)).filter((route) => !rows.some((row) => row.endsWith(route))),
        [],
      );
      assert.deepEqual(
        rowsOf(calls)
          .map(({ request }) => request)
          .sort(),
        Object.keys(types).sort(),
      );
    });

    test(`[B92] each route of ${id} admits the callers of its row`, () =>
      checkTable(routes, (request, body) => {
        const [method, path] = request.split(' ') as [string, string];
        return admittedTo(server(), method, pathFor(path), body);
      }));

    test(`[B92] each call of ${id} admits the callers of its row`, () =>
      checkTable(calls, (type, body) => admittedTo(server(), 'POST', '/api/v1', { type, [type.toLowerCase()]: body })));
  }

  const SUBSCRIBE = { type: 'SUBSCRIBE', frameworkInfo: { name: 'f', user: 'root' } } as Message;
  const REGISTER = { type: 'REGISTER_AGENT', agentInfo: { hostname: 'h', port: 1 }, version: '1.11.0' } as Message;

  test('only members subscribe, and only the owner, operators and agents register', async () => {
    const admitted = async (message: Message, answer: string): Promise<string[]> => {
      const names = [];
      for (const [name, caller] of Object.entries(callers)) {
        const own = 'agentInfo' in message ? { ...message, agentInfo: { hostname: name, port: 1 } } : message;
        if ((await answersTo(caller, cluster.master, [own], answer)).includes(answer)) names.push(name);
      }
      return names;
    };
    assert.deepEqual(await admitted(SUBSCRIBE, 'SUBSCRIBED'), ['owner', 'operator', 'user']);
    assert.deepEqual(await admitted(REGISTER, 'AGENT_REGISTERED'), ['owner', 'agent']);
  });

  test('no message of an outsider is followed', async () => {
    await cluster.ground.succeed([
      'run',
      '--master',
      cluster.master,
      '--name',
      's',
      '--restart',
      'always',
      '--',
      'sleep',
      '1000',
    ]);
    const running = async () =>
      (await cluster.ask<{ tasks: Record<string, string>[] }>('/tasks/active')).tasks.find(
        ({ state }) => state === 'TASK_RUNNING',
      );
    const task = await waitFor('the task', running);
    const impostor = {
      type: 'EXECUTOR_SUBSCRIBE',
      frameworkId: task['framework_id'],
      executorId: task['id'],
    } as Message;

    for (const [server, tables, last] of [
      [cluster.master, [SCHEDULER_CALLS, OF_AGENTS], SUBSCRIBE],
      [agent, [EXECUTOR_CALLS, AGENT_EVENTS], impostor],
    ] as const) {
      for (const type of tables.flatMap(Object.keys) as MessageType[]) {
        const [message] = await fc.sample(messagesOf(type), { seed: 1, numRuns: 1 });
        for (const name of ['revoked', 'account', 'clearText', 'noCertificate', 'forwarded', 'page'] as const) {
          const answers = await answersTo(callers[name], server, [message!, last]);
          const refusals = ['ERROR', 'PING', 'EXECUTOR_ERROR', 'EXECUTOR_SHUTDOWN'];
          assert.deepEqual(
            answers.filter((answer) => !refusals.includes(answer)),
            [],
            `${name} sends ${type}`,
          );
        }
      }
    }
    assert.equal((await running())?.['id'], task['id']);
  });
});

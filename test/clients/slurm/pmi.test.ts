/** The PMI server of srun, with messages as clients write them. real/parallel.ts runs MPICH against it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PmiServer, processMapping } from '../../../src/clients/slurm/pmi-server.js';

function serve(nodes: readonly number[]) {
  const responses: string[] = [];
  const aborts: [reason: string, status?: number][] = [];
  const server = new PmiServer({
    name: '7.0',
    nodes,
    send: (rank, bytes) => responses.push(`${rank}: ${Buffer.from(bytes).toString()}`),
    abort: (...given) => aborts.push(given),
  });

  /** Sends a text byte by byte, and returns the responses to all ranks. */
  const send = (rank: number, text: string): string[] => {
    for (const byte of Buffer.from(text)) server.receive(rank, Uint8Array.of(byte));
    return responses.splice(0);
  };
  return { server, send, aborts };
}

const framed = (body: string): string => String(body.length).padEnd(6) + body;

test('version 1: values are visible to all ranks, and a barrier waits for the last', () => {
  const { send } = serve([0, 1]);
  assert.deepEqual(send(0, 'cmd=init pmi_version=1 pmi_subversion=1\ncmd=put kvsname=7.0 key=a value=x=1\n'), [
    '0: cmd=response_to_init rc=0 pmi_version=1 pmi_subversion=1\n',
    '0: cmd=put_result rc=0\n',
  ]);

  assert.deepEqual(send(0, 'cmd=barrier_in\n'), []);
  assert.deepEqual(send(1, 'cmd=barrier_in\n'), ['0: cmd=barrier_out rc=0\n', '1: cmd=barrier_out rc=0\n']);
  assert.deepEqual(send(1, 'cmd=get kvsname=7.0 key=a\ncmd=get kvsname=7.0 key=b\n'), [
    '1: cmd=get_result rc=0 value=x=1\n',
    '1: cmd=get_result rc=-1 msg=key_not_found\n',
  ]);
});

test('version 2: an attribute of a node reaches the ranks that wait for it on that node', () => {
  const { send } = serve([0, 0, 1]);
  for (const rank of [1, 2]) assert.deepEqual(send(rank, framed('cmd=info-getnodeattr;key=k;wait=TRUE;')), []);

  assert.deepEqual(send(0, framed('cmd=info-putnodeattr;key=k;value=a;;b;')), [
    `0: ${framed('cmd=info-putnodeattr-response;rc=0;')}`,
    `1: ${framed('cmd=info-getnodeattr-response;rc=0;found=TRUE;value=a;;b;')}`,
  ]);
});

test('the process mapping describes even, uneven and cyclic layouts', () => {
  assert.equal(processMapping([0, 0, 1, 1]), '(vector,(0,2,2))');
  assert.equal(processMapping([0, 0, 0, 1, 2]), '(vector,(0,1,3),(1,2,1))');
  assert.equal(processMapping([0, 1, 0, 1]), '(vector,(0,2,1))');
  assert.equal(processMapping([0, 1, 0]), '(vector,(0,2,1),(0,1,1))');
});

test('a barrier that a rank can no longer reach aborts the step', () => {
  const { server, send, aborts } = serve([0, 0]);
  server.taskEnded(1, 0);
  assert.equal(aborts.length, 0);

  send(0, 'cmd=barrier_in\n');
  assert.match(aborts[0]![0], /task 1 has ended.*--mpi=none/);
});

test('an abort has the status that the program gives, but never 0', () => {
  const { send, aborts } = serve([0, 0]);
  for (const code of [7, 0, 256]) send(0, `cmd=abort exitcode=${code}\n`);
  assert.deepEqual(
    aborts.map(([, status]) => status),
    [7, 1, 1],
  );
});

test('what the server lacks or cannot parse aborts the step with a message that names mpirun', () => {
  for (const text of ['mcmd=spawn\n', 'cmd=init pmi_version=3\n', 'hello, world\n', '999999', framed('cmd=x')]) {
    const { send, aborts } = serve([0, 0]);
    send(1, text);
    assert.match(aborts[0]![0], /^task 1: PMI: .*mpirun$/, text);
  }
});

test('a rank that ends without MPI_Finalize aborts the step with its status', () => {
  const { server, send, aborts } = serve([0, 0, 0]);
  for (const rank of [0, 1, 2]) send(rank, 'cmd=init pmi_version=1\n');

  send(0, 'cmd=finalize\n');
  server.taskEnded(0, 3);
  assert.deepEqual(aborts, []);

  server.taskEnded(1, 139);
  assert.deepEqual(aborts, [['task 1 has ended without MPI_Finalize, so the step is killed', 139]]);
});

test('a rank does not wait for an attribute from a rank that has ended', () => {
  const { server, send, aborts } = serve([0, 0]);
  server.taskEnded(0, 1);
  send(1, framed('cmd=info-getnodeattr;key=k;wait=TRUE;'));
  assert.match(aborts[0]![0], /task 0 has ended/);
});

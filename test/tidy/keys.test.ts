/** Each statement of the table "Who may do what" in docs/operate/security.md has a test that proves it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { projectFiles } from './sources.js';

const KEYS = 'test/agent/shell/keys.test.ts';
const TOKENS = 'test/agent/shell/v1/authentication.test.ts';
const MASTER = 'test/master/authorization.test.ts';
const OPERATORS = 'test/platform/http/operator-tokens.test.ts';
const UI = 'test/clients/ui/agent-tokens.test.ts';
const TLS = 'test/platform/transport/tls.test.ts';
const TEAMS = 'test/e2e/teams.test.ts';

type Proof = readonly [file: string, title: string];

/** The statements by holder, with the file and the title of their tests. */
const PROOFS: Readonly<Record<string, Readonly<Record<string, Proof>>>> = {
  nothing: {
    'read `/health` and `/version`': [TOKENS, 'reads and the operator API require authentication'],
    'read the state, run commands, or register': [TOKENS, 'reads and the operator API require authentication'],
    'use up the memory of a master, or keep operators out': [
      'test/platform/transport/unauthenticated.test.ts',
      'idle unauthenticated clients give way, clients with credentials stay',
    ],
  },
  'the token of an executor, which its tasks can read': {
    'act as this executor': [TOKENS, 'native connections need the token of the executor'],
    'run commands below its own container, as its own users': [KEYS, 'an executor token: starts, waits for and ends'],
    'use other containers, become root, read the state of the agent': [KEYS, 'an executor token: no other container'],
  },
  'the certificate of an agent': {
    'register an agent': [MASTER, 'a certificate for agents registers no framework, and one for users no agent'],
    'be the master of other agents': [TLS, 'certificates are good only for the purpose that they state'],
    'take over the id of another agent': [
      'test/master/agent-principals.test.ts',
      'another principal cannot take over an agent',
    ],
    'register a framework': [MASTER, 'a certificate for agents registers no framework'],
    'use the HTTP APIs of masters and agents': [
      'test/platform/http/access.test.ts',
      'a certificate for agents authenticates',
    ],
  },
  'a token of the web UI for an agent': {
    'for ten minutes, read from this agent what the ACLs permit to its user': [
      UI,
      'whoever signs in at the master reads sandboxes',
    ],
    'change anything or run commands': [OPERATORS, 'an executor is no operator, and an operator no executor'],
    'use another agent': [OPERATORS, 'a token for another agent is refused'],
  },
  'the password or certificate of a user': {
    'what the ACLs permit': [MASTER, 'a task is authorized for its user'],
    'run a command on an agent as a user, or in a role, that the ACLs forbid to its tasks': [
      KEYS,
      "the master's ACLs apply on agents",
    ],
  },
  'the certificate of a user': {
    'register an agent': [MASTER, 'a certificate for agents registers no framework, and one for users no agent'],
  },
  'the principal of a job': {
    'see the job, its output, history and `mete why`': [TEAMS, 'a principal sees its job'],
    'change it': [TEAMS, 'a job that has lost a permission starts nothing'],
    'run it in a role, as a user, with a secret or at a priority that the ACLs forbid': [
      TEAMS,
      'a submission is refused with the reason',
    ],
    'start instances after a revocation': [TEAMS, 'the jobs of a revoked certificate start nothing'],
  },
  'a user of [another team](teams.md)': {
    'run its own jobs': [TEAMS, 'a job runs under the uid of its principal'],
    'find your job in `/jobs`, `/services`, the history or `mete why`': [TEAMS, 'another team sees none of them'],
    'read its output': [TEAMS, 'another team sees none of them'],
    'change it': [TEAMS, 'another team cannot change a job'],
    'kill its tasks in the web UI': [TEAMS, 'the calls of the web UI kill the tasks of a job only'],
    'run anything under its identity': [TEAMS, 'another team cannot change a job, or take its name'],
    'take its name at a load balancer': [TEAMS, 'another team cannot change a job, or take its name'],
  },
  'an operator with `teardown_frameworks`': {
    'stop a job': [TEAMS, 'an operator stops the job of another principal'],
    'kill its tasks in the web UI': [TEAMS, 'the calls of the web UI kill the tasks of a job only'],
    'change what the job of another principal runs': [TEAMS, 'what it submits runs as itself'],
  },
  'the hashes of passwords in the files of a master': {
    'sign in': [
      'test/platform/http/password-checks.test.ts',
      'a password is checked against its hash; the hash is no password',
    ],
  },
  'the certificate of a master, or `ca.key`': {
    everything: [MASTER, 'a certificate for agents registers no framework'],
  },
};

/** The rows of the first table below a heading, without its head. */
function rowsBelow(heading: string, text: string): string[][] {
  const lines = text.slice(text.indexOf(`\n${heading}\n`)).split('\n');
  const first = lines.findIndex((line) => line.startsWith('|'));
  const end = lines.findIndex((line, i) => i > first && !line.startsWith('|'));
  return lines.slice(first + 2, end).map((line) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );
}

test('each statement about the holder of a key has a test', () => {
  const [page] = projectFiles(/^docs\/operate\/security\.md$/);
  const rows = rowsBelow('## Who may do what', page!.text);
  const stated = Object.fromEntries(
    rows.map(([holder = '', ...cells]) => {
      return [holder, cells.flatMap((cell) => cell.split('; ')).filter((statement) => statement !== '')];
    }),
  );
  assert.deepEqual(stated, Object.fromEntries(Object.entries(PROOFS).map(([holder, of]) => [holder, Object.keys(of)])));
  const tests = new Map(projectFiles(/^test\/.*\.test\.ts$/).map(({ path, text }) => [path, text]));
  for (const [file, title] of Object.values(PROOFS).flatMap((of) => Object.values(of))) {
    assert.match(tests.get(file) ?? '', new RegExp(`test\\(\\s*['"\`][^\\n]*${title}`), `${file}: ${title}`);
  }
});

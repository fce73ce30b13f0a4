/** Each statement of the table of credentials in docs/operate/security.md has a test that proves it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { projectFiles } from './sources.js';

const KEYS = 'test/agent/shell/keys.test.ts';
const TOKENS = 'test/agent/shell/v1/authentication.test.ts';
const MASTER = 'test/master/authorization.test.ts';
const OPERATORS = 'test/platform/http/operator-tokens.test.ts';
const UI = 'test/clients/ui/agent-tokens.test.ts';
const CLOSED = 'test/e2e/closed/tokens.test.ts';

type Proof = readonly [file: string, title: string];

/** The statements by holder, with the file and the title of their tests. */
const PROOFS: Readonly<Record<string, Readonly<Record<string, Proof>>>> = {
  'the token of an executor': {
    'act as this executor': [TOKENS, 'native connections need the token of the executor'],
    'run commands below its container': [KEYS, 'an executor token: starts, waits for and ends'],
    "use other containers, or read the agent's state": [KEYS, 'an executor token: no other container'],
  },
  "the token of a module's driver or a Slurm job": {
    "act as the job's principal while its task runs": [CLOSED, 'the operator and the user run commands, modules'],
    'invite anyone': [CLOSED, 'nor its browser invites anyone'],
  },
  'the certificate of an agent': {
    'register an agent': [MASTER, 'a certificate for agents registers no framework, and one for users no agent'],
    "take over another's id": ['test/master/agent-principals.test.ts', 'another principal cannot take over an agent'],
    'register a framework': [MASTER, 'a certificate for agents registers no framework'],
    'use the HTTP APIs': ['test/platform/http/access.test.ts', 'a certificate for agents authenticates'],
  },
  'a session of the web UI': {
    'what its principal may': [CLOSED, 'a link signs a browser in'],
    'read from agents': [UI, 'a user logged in at the master reads sandboxes'],
    'run commands on agents': [OPERATORS, 'an executor is no operator, and an operator no executor'],
    'invite anyone': [CLOSED, 'nor its browser invites anyone'],
  },
  "the hashes of passwords in a master's files": {
    'sign in': [
      'test/platform/http/password-checks.test.ts',
      'a password is checked against its hash; the hash is no password',
    ],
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
  const rows = rowsBelow('## Threat model', page!.text);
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

/** `mete completion`: candidates from the program and a cluster, and the scripts in real shells. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { quoteWord, splitLine } from '../../../../src/clients/cli/completion/shell-words.js';
import { SHELLS, scriptFor } from '../../../../src/clients/cli/completion/scripts.js';
import { meteIn } from '../run-mete.js';

const MASTER = '0f1e2d3c-4b5a-6978-8796-a5b4c3d2e1f0';

const RESPONSES: Readonly<Record<string, unknown>> = {
  '/tasks/active': { total: 2, tasks: [{ id: 'web:1', name: 'web', state: 'TASK_RUNNING' }, { id: 'web $(reboot)' }] },
  '/tasks/completed': { total: 1, tasks: [{ id: 'old', name: 'old', state: 'TASK_FAILED' }] },
  '/overview': {
    frameworks: [
      { id: `${MASTER}-0001`, name: 'marathon', tasks: { TASK_RUNNING: 2 } },
      { id: `${MASTER}-0002`, name: 'spark', tasks: {} },
      { id: `${MASTER}-0003`, name: 'spark', tasks: {} },
    ],
  },
  '/slaves': { slaves: [{ id: `${MASTER}-S0`, hostname: 'node1', resources: { cpus: 4 } }] },
  '/roles': {
    roles: [
      { name: 'ads', weight: 2 },
      { name: 'a\nb', weight: 1 },
      { name: '--all', weight: 1 },
    ],
  },
};

/** A master; `isSilent`: it accepts requests and does not respond. */
/** The tests stop the clock: the completion's timeout of a second passes only when a silent master has the request. */
async function master(t: TestContext, isSilent = false): Promise<Record<string, string>> {
  const server = createServer((request, response) => {
    if (isSilent) t.mock.timers.tick(1000);
    else response.end(JSON.stringify(RESPONSES[request.url!.replace(/\?.*/, '')]));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  return { METE_MASTER: `127.0.0.1:${(server.address() as AddressInfo).port}` };
}

const BREAKS = ' \t\n"\'><=;|&(:';

test('completes commands, flags and their values without a cluster', async () => {
  const cases: [line: string, expected: string[]][] = [
    ['mete fr', ['frameworks']],
    ['mete agent dr', ['drain']],
    ['X=1 mete quota ', ['show', 'set', 'remove']],
    ['mete agents --out', ['--output']],
    ['mete agents -o ', ['json', 'table', 'tsv']],
    ['mete agents --output=t', ['table', 'tsv']],
    ['mete tasks --state fa', ['failed']],
    ['mete completion ', ['bash', 'zsh', 'fish']],
    ['mete agents --secret-file ', [':files']],
    ['mete run p', ['pi']],
    ['mete run ./', [':files']],
    ['mete run -- ls ', [':files']],
    ['mete agents --since ', []],
  ];
  for (const [line, expected] of cases) {
    const { code, out, err } = await meteIn({}, '__complete', 'bash', line, BREAKS);
    assert.deepEqual([code, out.split('\n').filter(Boolean), err], [0, expected, ''], line);
  }
});

test('completes ids and names from the cluster, as text', async (t) => {
  // On a busy machine the first response takes longer than completion waits.
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const environment = await master(t);
  const complete = async (shell: string, line: string): Promise<string[]> =>
    (await meteIn({ environment }, '__complete', shell, line, BREAKS)).out.split('\n').filter(Boolean);
  const killable = ['web:1', 'web\\ \\$\\(reboot\\)', 'marathon', '0002', '0003'];
  assert.deepEqual(await complete('bash', 'mete kill '), killable);
  assert.deepEqual(await complete('bash', 'mete kill web:'), ['1'], 'bash replaces the part after the colon');
  assert.deepEqual(await complete('bash', 'mete kill "web '), ['web \\$(reboot)'], 'within quotes');
  assert.deepEqual(await complete('fish', 'mete logs ol'), ['old\tTASK_FAILED']);
  assert.deepEqual(await complete('fish', 'mete agent drain '), ['node1\tcpus:4']);
  assert.deepEqual(await complete('fish', `mete status ${MASTER}-S`), [`${MASTER}-S0\tnode1 cpus:4`]);
  assert.deepEqual(await complete('fish', 'mete quota set '), ['ads\tweight 2'], 'no control characters, no flags');
  assert.deepEqual(await complete('bash', 'mete tasks --framework mar'), ['marathon']);
});

test('is silent, and ends after a second, if the master does not respond', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const environment = await master(t, true);
  const { code, out, err } = await meteIn({ environment }, '__complete', 'bash', 'mete kill ');
  assert.deepEqual([code, out, err], [0, '', '']);
});

test('reads quotes, and quotes words for bash', () => {
  assert.deepEqual(splitLine('mete "a b" c\\ d \'e"f'), { words: ['mete', 'a b', 'c d'], current: 'e"f', quote: "'" });
  assert.deepEqual(splitLine('mete '), { words: ['mete'], current: '', quote: '' });
  for (const word of ['a b', '$(x)', '`x`', 'a\\b', "it's", '"', '*', '~x', '#', 'é', '&;|<>(){}[]?!']) {
    const echoed = execFileSync('bash', ['-c', `printf %s ${quoteWord(word, '')!}`], { encoding: 'utf8' });
    assert.equal(echoed, word);
  }
  assert.deepEqual([quoteWord("it's", "'"), quoteWord('a!', '"'), quoteWord('$a', '"')], [null, null, '\\$a']);
});

test('the scripts are valid, and the one for bash completes', (t) => {
  // A program that prints what the script asks for.
  const self = { execPath: 'bash', args: ['-c', 'printf "%s\\n" "a b" "$2:$3"', 'mete'] };
  const path = { ...process.env, PATH: '/usr/bin:/bin' };
  const directory = mkdtempSync(join(tmpdir(), 'mete-completion-'));
  t.after(() => rmSync(directory, { recursive: true }));
  for (const shell of SHELLS) {
    const file = join(directory, shell);
    writeFileSync(file, scriptFor(shell, self));
    const { error, status, stderr } = spawnSync(shell, ['-n', file], { encoding: 'utf8' });
    if (error === undefined) assert.deepEqual([status, stderr], [0, ''], shell);
    else t.diagnostic(`${shell} is not installed`);
  }
  const script = `${scriptFor('bash', self)}
    complete -p mete
    COMP_LINE='mete kill x rest' COMP_POINT=11
    _mete
    printf '<%s>\\n' "\${COMPREPLY[@]}"`;
  const printed = execFileSync('bash', ['-c', script], { encoding: 'utf8', env: path });
  assert.equal(printed, 'complete -F _mete mete\n<a b>\n<bash:mete kill x>\n');
});

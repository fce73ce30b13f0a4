/** Names and numbers of signals, and the stop signal of a container. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { sendStopSignal } from '../../../src/containers/launch/first-process.js';
import type { LaunchedProcess } from '../../../src/containers/launch/launcher.js';
import { parseSignal, type Signal } from '../../../src/containers/processes/signals.js';

test('[C71] stop signals of images: names, numbers and real-time signals', () => {
  const known: readonly (readonly [text: string, signal: Signal])[] = [
    ['SIGTERM', 'SIGTERM'],
    ['quit', 'SIGQUIT'],
    ['15', 'SIGTERM'],
    ['SIGRTMIN+3', 37],
    ['rtmin', 34],
    ['37', 37],
    ['SIGRTMAX-1', 63],
  ];
  for (const [text, signal] of known) assert.equal(parseSignal(text), signal, text);
  const unknown = ['', 'SIG', 'SIGNOTHING', '0', '65', 'SIGRTMIN-1', 'SIGRTMAX+1', '-9', 'constructor'];
  for (const text of unknown) assert.equal(parseSignal(text), null, text);
});

const SKIP = process.platform === 'linux' ? false : 'only Linux has containers';

test('[C71] a server behind a shell gets the stop signal and time to end', { skip: SKIP }, async (t) => {
  // The shell has started its child when that prints.
  const script = 'sh -c "echo; exec sleep 1000"; :';
  const shell = spawn('sh', ['-c', script], { stdio: ['ignore', 'pipe', 'ignore'], detached: true });
  const pid = shell.pid!;
  await once(shell.stdout, 'data');
  const sent: string[] = [];
  // The timers of the stop signal do not keep a process alive; an agent's sockets do.
  const alive = setInterval(() => undefined, 1000);
  t.after(() => clearInterval(alive));
  const isKilled = new Promise<void>((resolve) => {
    const signal = (name: Signal, target = 'members'): void => {
      sent.push(`${name} to ${target}`);
      if (name === 'SIGKILL') resolve();
    };
    sendStopSignal({ pid, signal } as LaunchedProcess, 'SIGQUIT', 'process');
    assert.deepEqual(sent, ['SIGQUIT to members']);
    process.kill(-pid, 'SIGTERM');
  });
  await Promise.all([isKilled, once(shell, 'exit')]);
  assert.deepEqual(sent, ['SIGQUIT to members', 'SIGKILL to process']);
});

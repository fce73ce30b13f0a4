/** Runs `mete load`, and masters for it. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LoadResult } from '../../src/sim/load/result.js';
import { type Ground, waitFor } from './ground.js';

/** Runs a test that must lose no task. A busy machine may not hold its rate. */
export async function resultOf(ground: Ground, name: string, args: readonly string[]): Promise<LoadResult> {
  const json = join(ground.directory, `${name}.json`);
  const printed = await ground.succeed(['load', ...args, '--allow-overload', '--json', json]);
  assert.match(printed, /no tasks lost: \d+ tasks completed exactly once/);
  return JSON.parse(readFileSync(json, 'utf8')) as LoadResult;
}

/** Starts a master with these flags; `ground.close` stops it. */
export async function startMaster(ground: Ground, flags: readonly string[]): Promise<string> {
  const serving = ground.start(['master', '--ip', '127.0.0.1', '--port', '0', '--log-level', 'warn', ...flags]);
  const address = (): string | undefined => /^mete master on http:\/\/(\S+)$/m.exec(serving.output.stdout)?.[1];
  return waitFor('the master', address, () => serving.output);
}

/**
 * A process that acquires a lock or a registry, for tests that run it in another namespace or kill it: `lock-child.ts
 * lock PATH` or `lock-child.ts registry WORKDIR`. Prints `taken` and waits for the end of its input, or prints the
 * error and exits with status 2.
 */
import type { AgentId } from '../../../src/protocol/schema/schema.js';
import { lmdbPlaces, openLmdbBackend } from '../../../src/platform/storage/lmdb-backend.js';
import { lockProcess } from '../../../src/platform/storage/process-lock.js';
import { admit, registrarOn } from './conformance.js';

const [kind = '', path = ''] = process.argv.slice(2);
const inUse = (holder: string): Error => new Error(`held by ${holder}`);
const warn = (text: string): void => void process.stderr.write(`${text}\n`);

async function take(): Promise<() => void | Promise<void>> {
  if (kind === 'lock') {
    const lock = await lockProcess({ path, inUse, warn });
    return () => lock.release();
  }
  const { registrar } = await registrarOn(await openLmdbBackend({ ...lmdbPlaces(path), warn }));
  await admit(registrar, `S${registrar.registry.agents.size}` as AgentId);
  return () => registrar.close();
}

async function main(): Promise<void> {
  const release = await take();
  process.stdout.write('taken\n');
  for await (const _ of process.stdin);
  await release();
  process.exit(0);
}

main().catch((error: unknown) => {
  process.stdout.write(`${error instanceof Error ? error.message : String(error)}\n`, () => process.exit(2));
});

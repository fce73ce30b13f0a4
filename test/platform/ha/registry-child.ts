/**
 * A process that admits agents in a ZooKeeper registry, for tests that kill it during a write. `registry-child.ts URL
 * STEP N` kills itself by SIGKILL when a write reaches the step for the Nth time, or exits after admitting 400 agents.
 * It prints the initial number of agents and each completed write.
 */
import { parseEnsembleUrl } from '../../../src/base/ensemble-url.js';
import type { LogStep } from '../../../src/platform/ha/log-registry.js';
import { createZooKeeperRegistry } from '../../../src/platform/ha/zookeeper-registry.js';
import { ZooKeeperSession } from '../../../src/platform/ha/zookeeper-session.js';
import type { AgentId } from '../../../src/protocol/schema/schema.js';
import { openRegistrar } from '../../../src/platform/storage/registrar.js';

const [address = '', step = '', count = ''] = process.argv.slice(2);

async function print(line: string): Promise<void> {
  await new Promise<void>((resolve) => process.stdout.write(`${line}\n`, () => resolve()));
}

async function main(): Promise<void> {
  const url = parseEnsembleUrl(address, 'url');
  const session = new ZooKeeperSession({ url, timeoutMs: 30_000 });
  let left = Number(count);
  const backend = createZooKeeperRegistry(session, {
    path: url.path,
    ownsSession: true,
    // Frequent snapshots with several parts.
    compactAtBytes: 1,
    compactAtWrites: 3,
    reached(reached: LogStep) {
      if (reached === step && --left === 0) process.kill(process.pid, 'SIGKILL');
    },
  });
  const registrar = await openRegistrar({
    backend,
    leader: { id: `${process.pid}`, ip: 0, port: 5050 },
    fetchTimeoutMs: 60_000,
    storeTimeoutMs: 60_000,
    onFailure(error) {
      process.stdout.write(`${error.message}\n`, () => process.exit(3));
    },
  });
  const { agents } = registrar.registry;
  await print(`agents ${agents.size}`);
  const most = agents.size + 400;
  while (agents.size < most) {
    // Two in one write: both must be stored, or neither.
    const stored = [0, 1].map((i) => {
      const agentInfo = { id: `S${agents.size + i}` as AgentId, hostname: 'h'.repeat(2_000) };
      return new Promise<boolean>((resolve) => registrar.store([{ type: 'ADMIT_AGENT', agentInfo }], resolve));
    });
    await Promise.all(stored);
    await print('stored');
  }
  await registrar.close();
}

main().catch((error: unknown) => {
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
  process.stdout.write(`${text}\n`, () => process.exit(2));
});

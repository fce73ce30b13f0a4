/**
 * `npm run photo-service [-- --seconds N] [--backlog N] [--rate N] [--json]`: runs the comparison of
 * docs/node/fair-gate.md. It installs Express, BullMQ and Piscina in a temporary directory, and needs redis-server.
 */
import { rmSync } from 'node:fs';
import { ensureDist } from './lib/dist.mjs';
import { createExampleProject, startRedis } from './lib/example-project.mjs';
import { ensureModules } from './lib/modules.mjs';
import { ensureAddon } from './lib/native.mjs';
import { findProgram, run, say, withholdExtraCertificates } from './lib/process.mjs';

if (findProgram(['redis-server']) === null) {
  say('BullMQ needs redis-server; on Debian: apt-get install redis-server');
  process.exit(69);
}
await ensureModules();
await ensureDist();
ensureAddon();
withholdExtraCertificates();
say('installing Express, BullMQ and Piscina');
const cwd = createExampleProject();
try {
  const redis = await startRedis(cwd);
  const env = { REDIS_PORT: String(redis.port) };
  process.exitCode = await run(process.execPath, ['photo-service/compare.mjs', ...process.argv.slice(2)], { cwd, env });
  await redis.stop();
} finally {
  rmSync(cwd, { recursive: true });
}

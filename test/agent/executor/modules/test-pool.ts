/** A pool of worker threads with the framework that serves its jobs, for the tests of one file. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { ModulePool } from '../../../../src/agent/executor/modules/module-pool.js';
import { createHttpClient } from '../../../../src/platform/http/client.js';
import { createModuleCodeCache } from '../../../../src/agent/executor/modules/module-code.js';
import type { TaskHandle } from '../../../../src/agent/executor/task-handle.js';
import type { TaskReport } from '../../../../src/agent/executor/updates.js';
import { CODE, jobTask, partOf, startFramework, type TaskOptions, type TestFramework } from '../jobs.js';

interface Started {
  readonly taskId: string;
  readonly handle: TaskHandle;
  readonly running: Promise<void>;
  readonly ended: Promise<TaskReport>;
}

export type StartJob = (piece: unknown, options?: TaskOptions) => Started;

export interface TestPool {
  /** A folder for files; `code` is downloaded to `cache` in it. */
  readonly root: string;
  /** 1,000,000 bytes that the framework serves. */
  readonly inputPath: string;
  /** Task and units done, as reported. */
  readonly progress: [string, number][];
  readonly http: ReturnType<typeof createHttpClient>;
  readonly framework: TestFramework;
  readonly pool: ModulePool;
  readonly start: StartJob;
}

/** Starts a pool, which is closed after the tests of the file. */
export async function startTestPool(): Promise<TestPool> {
  const root = mkdtempSync(join(tmpdir(), 'mete-pool-'));
  const inputPath = join(root, 'input');
  writeFileSync(inputPath, Buffer.from(Array.from({ length: 1_000_000 }, (_, i) => i & 0xff)));
  const progress: [string, number][] = [];
  const http = createHttpClient();
  const framework = await startFramework(CODE, inputPath);
  const pool = new ModulePool({
    http,
    code: createModuleCodeCache(join(root, 'cache'), http),
    progress: (taskId, doneUnits) => progress.push([taskId, doneUnits]),
    maxThreads: 2,
  });
  after(async () => {
    await pool.close();
    http.close();
    await framework.close();
    rmSync(root, { recursive: true, force: true });
  });
  const start: StartJob = (piece, options = {}) => {
    const info = jobTask(framework, piece, options);
    let running!: () => void;
    let ended!: (report: TaskReport) => void;
    const isRunning = new Promise<void>((resolve) => (running = resolve));
    const hasEnded = new Promise<TaskReport>((resolve) => (ended = resolve));
    const handle = pool.start(info, { running, ended });
    return { taskId: info.taskId, handle, running: isRunning, ended: hasEnded };
  };
  return { root, inputPath, progress, http, framework, pool, start };
}

/** Tests a job that fills its memory with a kind of data. */
export function testMemoryLimit(start: StartJob, kind: string): void {
  test(`a module that exceeds its memory limit (${kind}) fails with the reason, others continue`, async () => {
    const other = start({ kind: 'cooperate' });
    await other.running;
    const report = await start({ kind }, { memoryMb: 100 }).ended;
    assert.equal(report.state, 'TASK_FAILED');
    assert.equal(report.reason, 'REASON_CONTAINER_LIMITATION_MEMORY');
    assert.match(report.message!, /^Memory limit exceeded: requested 100 MB, used \d+ MB$/);
    other.handle.kill(10_000);
    assert.equal(partOf(await other.ended), 'stopped');
  });
}

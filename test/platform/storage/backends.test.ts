/** Conformance tests of the registry backends without a server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lmdbPlaces, openLmdbBackend } from '../../../src/platform/storage/lmdb-backend.js';
import { createMemoryBackend, emptyStore } from '../../../src/platform/storage/memory-backend.js';
import { conform } from './conformance.js';

conform({
  name: 'memory',
  allowsTwo: true,
  manyAgents: 1_000,
  createStore: () => {
    const store = emptyStore();
    return Promise.resolve({
      open: () => Promise.resolve(createMemoryBackend(store)),
      close: () => Promise.resolve(),
    });
  },
});

conform({
  name: 'lmdb',
  allowsTwo: false,
  manyAgents: 20_000,
  createStore: () => {
    const workDir = mkdtempSync(join(tmpdir(), 'mete-registry-'));
    return Promise.resolve({
      open: () => openLmdbBackend(lmdbPlaces(workDir)),
      close: () => Promise.resolve(rmSync(workDir, { recursive: true })),
    });
  },
});

/** The sent folders of an agent, with shell scripts as tasks. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { SentFolders, type SentFoldersOptions } from '../../../src/containers/folders/sent-folders.js';
import type { Unpack } from '../../../src/containers/folders/sent-tree.js';
import type { User } from '../../../src/containers/launch/users.js';
import { createDirectory } from '../../../src/containers/sandbox/sandbox.js';
import { runTool } from '../../../src/containers/sandbox/tool.js';
import { createFiles, type Roots, type VirtualFiles } from '../../../src/platform/http/virtual-files.js';
import { LARGE_CONTENT_BYTES } from '../../../src/protocol/file-store.js';
import { temporaryFolder } from '../../jobs/shell/store/stores.js';

const TREE = `mkdir -p d/e d/empty; for f in a d/b d/e/c "d/$(printf 'caf\\351')"; do echo sent > "$f"; done
  ln -s d/e to; ln -s ../new d/later; chmod 600 a; find . -exec touch -h -t 200001010000 {} +`;

/** All that a client can learn about a folder, a line for each entry. */
export async function describeTree(files: VirtualFiles, path = '/x', depth = 4): Promise<string[]> {
  const lines: string[] = [];
  for (const { path: inner, mode = 0, uid, mtimeMs = 0 } of await files.list(path)) {
    const kind = mode & fs.constants.S_IFMT;
    const text = kind === fs.constants.S_IFREG ? String((await files.read(inner, 0)).data) : '';
    lines.push(`${inner} ${mode.toString(8)} ${uid} ${Math.floor(mtimeMs / 1000)} ${text}`);
    if (kind === fs.constants.S_IFDIR && depth > 0) lines.push(...(await describeTree(files, inner, depth - 1)));
  }
  return lines;
}

function rootsOf(folder: string): Roots {
  return { find: () => ['/x', folder], all: () => [] };
}

export function onDisk(folder: string): Promise<string[]> {
  return describeTree(createFiles(rootsOf(folder)));
}

export class AgentFolders {
  folders: SentFolders;
  unpacked = 0;
  user: User | null = null;
  readonly options: SentFoldersOptions;
  private count = 0;

  constructor(t: TestContext, more: Partial<SentFoldersOptions> = {}) {
    t.after(() => this.folders.close());
    const log = (...words: unknown[]): void => assert.fail(JSON.stringify(words));
    this.options = { workDir: fs.realpathSync(temporaryFolder(t)), maxBytes: Infinity, log, ...more };
    this.folders = new SentFolders(this.options);
  }

  async start(key: string | null = 'same'): Promise<string> {
    const directory = join(this.options.workDir, `run-${this.count++}`);
    const unpack: Unpack = async (tool) => {
      this.unpacked++;
      await runTool('sh', ['-c', TREE], tool);
      return LARGE_CONTENT_BYTES;
    };
    createDirectory(directory, this.user);
    await this.folders.fill({ directory, user: this.user, signal: new AbortController().signal, key, unpack });
    return directory;
  }

  async finish(sandbox: string, script = ':'): Promise<string> {
    spawnSync('sh', ['-c', script], { cwd: sandbox, ...(this.user && { uid: this.user.uid, gid: this.user.gid }) });
    await this.folders.end(sandbox);
    return sandbox;
  }

  async run(script?: string, key?: string | null): Promise<string> {
    return this.finish(await this.start(key), script);
  }

  filesOf(sandbox: string): VirtualFiles {
    return createFiles({ ...rootsOf(sandbox), viewOf: (root) => this.folders.viewOf(root) });
  }

  async restart(): Promise<void> {
    await this.folders.close();
    this.folders = new SentFolders(this.options);
  }
}

/** A user's project on a cluster whose agent cannot see it, where the machine lets a test hide a directory. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { packageFolder } from '../../src/base/package-folder.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ended, type Ground, openGround } from './ground.js';
import { OPEN, type Setup } from './setups.js';

export const canHide = spawnSync('unshare', ['--mount', 'mount', '-t', 'tmpfs', 'tmpfs', '/mnt']).status === 0;

export interface Project {
  readonly ground: Ground;
  readonly cluster: Cluster;
  readonly directory: string;
  write(files: Readonly<Record<string, string>>): void;
  /** Makes `mete` one of its packages. `folder`: a built checkout; default: this one. */
  linkMete(folder?: string): void;
  /** Runs `mete ARGS…` in the project. */
  mete(...args: string[]): Promise<Ended>;
  /** Runs a program of the project. */
  node(file: string, ...args: string[]): Promise<Ended>;
}

export async function openProject(setup: Setup = OPEN): Promise<Project> {
  const ground = await openGround();
  const directory = join(ground.directory, 'project');
  mkdirSync(join(directory, 'node_modules'), { recursive: true });

  const masterFlags = ['--work-dir', join(ground.directory, 'master')];
  const cluster = await startCluster(ground, PORTABLE, { setup, agents: 0, resources: 'cpus:2;mem:4096', masterFlags });
  const hiding = ['unshare', '--mount', 'sh', '-c', 'mount -t tmpfs none "$0" && exec "$@"', directory];
  await cluster.addAgent([], canHide ? { through: hiding } : {});

  const options = { env: { METE_MASTER: cluster.master }, through: ['sh', '-c', 'cd "$0" && exec "$@"', directory] };
  return {
    ground,
    cluster,
    directory,
    write(files) {
      for (const [name, text] of Object.entries(files)) {
        mkdirSync(dirname(join(directory, name)), { recursive: true });
        writeFileSync(join(directory, name), text);
      }
    },
    linkMete: (folder = packageFolder()) => symlinkSync(folder, join(directory, 'node_modules/mete')),
    mete: (...args) => ground.run(args, options),
    node: (file, ...args) => ground.run(args, { ...options, program: file }),
  };
}

/** The text of a module with one piece. `parts` has `run`, and may replace the others. */
export function moduleText(parts: string, imports = ''): string {
  return `${imports}
    export default {
      name: 'mine', needs: { cpus: 1, memMb: 1024 },
      split: () => ({ units: 1, unit: 'items', piece: () => 0 }),
      merge: (a) => a, format: (result) => JSON.stringify(result),
      ${parts}
    };`;
}

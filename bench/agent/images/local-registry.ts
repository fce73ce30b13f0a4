/** A registry on this machine with one image, made by umoci and skopeo. */
import { execFileSync, spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freePort } from '../../master/registry/servers.js';

const LAYERS = 3;
const FILE_BYTES = 32 * 1024;

/** Text that gzip halves, different for each file. */
function contentOf(seed: number): string {
  let state = seed;
  const words = Array.from({ length: FILE_BYTES / 8 }, () => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0;
    return state.toString(16).padStart(8, '0');
  });
  return words.join('');
}

export function run(program: string, ...args: readonly string[]): void {
  execFileSync(program, args, { stdio: 'pipe' });
}

function buildImage(folder: string, megabytes: number): string {
  const layout = join(folder, 'layout');
  const image = `${layout}:1`;
  run('umoci', 'init', '--layout', layout);
  run('umoci', 'new', '--image', image);
  const files = Math.ceil((megabytes * 2 ** 20) / FILE_BYTES / LAYERS);
  for (let layer = 0; layer < LAYERS; layer++) {
    const root = join(folder, `layer-${layer}`);
    for (let i = 0; i < files; i++) {
      const directory = join(root, String(i >> 5));
      if (i % 32 === 0) mkdirSync(directory, { recursive: true });
      writeFileSync(join(directory, String(i)), contentOf(layer * files + i + 1));
    }
    run('umoci', 'insert', '--image', image, root, `/layer-${layer}`);
  }
  return image;
}

/** Calls `use` with the name of an image of this size, `127.0.0.1:PORT/image:1`. */
export async function withRegistry(
  folder: string,
  megabytes: number,
  use: (name: string) => Promise<void>,
): Promise<void> {
  const image = buildImage(folder, megabytes);
  const host = `127.0.0.1:${await freePort()}`;
  const config = join(folder, 'registry.yml');
  const storage = `{filesystem: {rootdirectory: ${folder}/registry}}`;
  writeFileSync(config, `version: 0.1\nstorage: ${storage}\nhttp: {addr: '${host}'}\n`);
  const server = spawn('docker-registry', ['serve', config], { stdio: 'ignore' });
  try {
    while (
      !(await fetch(`http://${host}/v2/`).then(
        () => true,
        () => false,
      ))
    )
      await pause(20);
    run('skopeo', 'copy', '-q', '--dest-tls-verify=false', `oci:${image}`, `docker://${host}/image:1`);
    await use(`${host}/image:1`);
  } finally {
    server.kill();
  }
}

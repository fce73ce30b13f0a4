/** An image with busybox, as a file of `docker save`. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ContainerInfo } from '../../../src/protocol/messages/container.js';

const BUSYBOX = '/bin/busybox';

/** Returns its name: `docker-archive:FILE`. */
export function buildImage(folder: string): string {
  const [files, root] = [join(folder, 'image'), join(folder, 'root')];
  for (const path of [files, join(root, 'bin'), join(root, 'tmp')]) mkdirSync(path, { recursive: true });
  copyFileSync(BUSYBOX, join(root, 'bin/busybox'));
  for (const name of ['sh', 'sleep']) symlinkSync('busybox', join(root, 'bin', name));
  execFileSync('tar', ['-c', '--file', join(files, 'layer.tar'), '-C', root, '.']);
  const diffId = `sha256:${createHash('sha256')
    .update(readFileSync(join(files, 'layer.tar')))
    .digest('hex')}`;
  const config = { architecture: 'amd64', os: 'linux', config: {}, rootfs: { type: 'layers', diff_ids: [diffId] } };
  writeFileSync(join(files, 'config.json'), JSON.stringify(config));
  writeFileSync(join(files, 'manifest.json'), JSON.stringify([{ Config: 'config.json', Layers: ['layer.tar'] }]));
  const archive = join(folder, 'busybox.tar');
  execFileSync('tar', ['-c', '--file', archive, '-C', files, '.']);
  return `docker-archive:${archive}`;
}

export function containerOf(name: string): ContainerInfo {
  return { type: 'MESOS', mesos: { image: { type: 'DOCKER', docker: { name } } } };
}

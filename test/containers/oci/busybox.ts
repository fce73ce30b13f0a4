/** What tests of containers with images need: root, an OCI runtime, and an image made of busybox. */
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ImageConfig, ImageStore } from '../../../src/containers/images/images.js';

const BUSYBOX = '/bin/busybox';

function reasonToSkip(): string | false {
  if (process.getuid?.() !== 0) return 'containers with images need root';
  if (spawnSync('runc', ['--version']).status !== 0) return 'runc is not installed';
  return existsSync(BUSYBOX) ? false : 'busybox-static is not installed';
}

const reason = reasonToSkip();
if (reason !== false && process.env['CI'] !== undefined) throw new Error(`${reason}, but CI needs it`);

/** The reason why containers with images cannot be tested here, or false. */
export const SKIP = reason;

const COMMANDS =
  'cat dd echo env false grep hostname httpd id kill ln ls mkdir mount ps pwd rm sh sleep stat stty test touch true wc';

/** Creates a layer with busybox. */
export function busyboxLayer(directory = mkdtempSync(join(tmpdir(), 'mete-layer-'))): string {
  for (const name of ['bin', 'etc', 'tmp']) mkdirSync(join(directory, name), { recursive: true });
  copyFileSync(BUSYBOX, join(directory, 'bin/busybox'));
  for (const name of COMMANDS.split(' ')) symlinkSync('busybox', join(directory, 'bin', name));
  writeFileSync(join(directory, 'etc/passwd'), 'root:x:0:0::/root:/bin/sh\nweb:x:1234:1235::/srv:/bin/sh\n');
  writeFileSync(join(directory, 'etc/group'), 'root:x:0:\nweb:x:1235:\nlogs:x:77:other,web\n');
  return directory;
}

export const PLAIN: ImageConfig = {
  entrypoint: [],
  cmd: [],
  env: [],
  workingDir: '',
  user: '',
  stopSignal: '',
  exposedPorts: [],
  volumes: [],
  shell: [],
  healthcheck: null,
};

/** An image store with one image of these layers; `byName`: what differs in images of other names. */
export function storeOf(
  layers: readonly string[],
  config: Partial<ImageConfig> = {},
  byName: Readonly<Record<string, Partial<ImageConfig>>> = {},
): ImageStore {
  const held = new Set<string>();
  return {
    prepare: ({ name }) =>
      Promise.resolve({ digest: 'sha256:0', layers, config: { ...PLAIN, ...config, ...byName[name] } }),
    hold: (containerId) => Promise.resolve(void held.add(containerId)),
    release: (containerId) => Promise.resolve(void held.delete(containerId)),
    holders: () => Promise.resolve([...held]),
    close: () => Promise.resolve(),
  };
}

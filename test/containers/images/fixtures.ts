/** Images for tests: made here, or by umoci, skopeo and docker-registry, which CI has. */
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { gzipSync } from 'node:zlib';

export const sha256 = (bytes: Buffer | string): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`;

export function temporaryFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'mete-images-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Why a test cannot run; false if it can. CI must have all programs. */
export function lacks(...programs: readonly string[]): string | false {
  if (process.env['CI']) return false;
  if (process.getuid?.() !== 0) return 'layers are unpacked only by root';
  const missing = programs.filter((program) => spawnSync('which', [program]).status !== 0);
  return missing.length === 0 ? false : `not installed: ${missing.join(', ')}`;
}

export const NEEDS_ROOT = lacks('tar');

/** Why a test cannot mount file systems; false if it can. */
export function cannotMount(): string | false {
  const missing = lacks('tar', 'mount');
  if (missing !== false) return missing;
  try {
    execFileSync('unshare', ['--mount', 'mount', '-t', 'tmpfs', 'tmpfs', '/mnt'], { stdio: 'ignore' });
    return false;
  } catch {
    return 'this machine does not permit mounts';
  }
}

/** The blobs of an image, by digest. */
export interface MadeImage {
  readonly manifest: Buffer;
  readonly digest: string;
  readonly blobs: ReadonlyMap<string, Buffer>;
}

type Pack = (layer: Buffer) => Buffer;

/** Makes an image of layers, given as tar archives. */
export function makeImage(
  layers: readonly Buffer[],
  config: object = {},
  pack: Pack = gzipSync,
  architecture = 'amd64',
): MadeImage {
  const blobs = new Map<string, Buffer>();
  const add = (mediaType: string, bytes: Buffer): object => {
    blobs.set(sha256(bytes), bytes);
    return { mediaType, digest: sha256(bytes), size: bytes.length };
  };
  const rootfs = { type: 'layers', diff_ids: layers.map(sha256) };
  const configBytes = Buffer.from(JSON.stringify({ architecture, os: 'linux', config, rootfs }));
  const manifest = Buffer.from(
    JSON.stringify({
      schemaVersion: 2,
      config: add('application/vnd.oci.image.config.v1+json', configBytes),
      layers: layers.map((layer) => add('application/vnd.oci.image.layer.v1.tar+gzip', pack(layer))),
    }),
  );
  return { manifest, digest: sha256(manifest), blobs };
}

/** Writes images to a folder in OCI's layout. */
export function writeLayout(folder: string, images: Readonly<Record<string, MadeImage>>): void {
  mkdirSync(join(folder, 'blobs/sha256'), { recursive: true });
  const manifests = Object.entries(images).map(([tag, { manifest, digest, blobs }]) => {
    for (const [name, bytes] of [...blobs, [digest, manifest] as const]) {
      writeFileSync(join(folder, 'blobs', name.replace(':', '/')), bytes);
    }
    const annotations = { 'org.opencontainers.image.ref.name': tag };
    return { mediaType: 'application/vnd.oci.image.manifest.v1+json', digest, size: manifest.length, annotations };
  });
  writeFileSync(join(folder, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests }));
}

/** Makes an image with busybox in OCI's layout, as users do it: `LAYOUT:TAG`. */
export function buildBusybox(folder: string, tag: string): string {
  const layout = join(folder, 'layout');
  const root = join(folder, 'root');
  const umoci = (...args: string[]): void => void execFileSync('umoci', args, { stdio: 'pipe' });
  mkdirSync(join(root, 'bin'), { recursive: true });
  execFileSync('cp', ['/bin/busybox', join(root, 'bin')]);
  execFileSync('ln', ['-s', 'busybox', join(root, 'bin/sh')]);
  writeFileSync(join(root, 'old'), 'old');
  umoci('init', '--layout', layout);
  umoci('new', '--image', `${layout}:${tag}`);
  umoci('insert', '--image', `${layout}:${tag}`, root, '/');
  umoci('insert', '--image', `${layout}:${tag}`, '--whiteout', '/old');
  const config = ['--config.entrypoint', '/bin/sh', '--config.env', 'GREETING=hello', '--config.user', '1000:1000'];
  umoci('config', '--image', `${layout}:${tag}`, ...config, '--config.workingdir', '/bin');
  return `${layout}:${tag}`;
}

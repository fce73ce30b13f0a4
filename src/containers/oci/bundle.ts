/**
 * The OCI bundle of a container: a folder with its configuration, and the changes to the files of its image. The image
 * itself is shared: overlayfs puts the changes over its layers. The launcher mounts it in the mount namespace of the
 * container's processes, so nothing remains mounted when they have ended, and the folder can be removed.
 */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { orElse } from '../../base/or-else.js';
import { replaceFile } from '../../base/replace-file.js';
import { namesIn } from '../../platform/system/files.js';
import type { OciSpec } from './spec.js';

/** The kernel's limit of layers, and of the length of mount options. */
const MAX_LAYERS = 500;
const MAX_BYTES = 4095;

const SETUP = 'setup.json';

/** The folder with a bundle for each volume that has an image. */
export const IMAGE_VOLUMES = 'volumes';

/** Creates the folder. Resolves to the options of its overlay, with paths relative to the folder. */
export function createBundle(bundle: string, layers: readonly string[]): string {
  for (const name of ['rootfs', 'changes', 'work']) mkdirSync(join(bundle, name), { recursive: true, mode: 0o755 });
  // Links, because mount options are limited in length, and `,` and `:` have a meaning there.
  layers.forEach((layer, i) => symlinkSync(layer, join(bundle, String(i))));
  // Overlayfs needs a lower folder.
  const lower = layers.length === 0 ? 'rootfs' : layers.map((_layer, i) => i).join(':');
  const options = `lowerdir=${lower},upperdir=changes,workdir=work`;
  if (layers.length <= MAX_LAYERS && options.length <= MAX_BYTES) return options;
  throw new Error(`The image has ${layers.length} layers; at most ${MAX_LAYERS} are supported`);
}

/** The folders with the changes to the files of a container's image, and of its volumes with images. */
export function changesIn(bundle: string): string[] {
  const volumes = join(bundle, IMAGE_VOLUMES);
  return [bundle, ...namesIn(volumes).map((name) => join(volumes, name))].map((place) => join(place, 'changes'));
}

export function writeSpec(bundle: string, spec: OciSpec): void {
  writeFileSync(join(bundle, 'config.json'), JSON.stringify(spec), { mode: 0o600 });
}

export function readSpec(bundle: string): OciSpec {
  return JSON.parse(readFileSync(join(bundle, 'config.json'), 'utf8')) as OciSpec;
}

/** Stores the setup of a prepared container, for the agent after a restart. */
export function writeSetup(bundle: string, setup: unknown): void {
  replaceFile(join(bundle, SETUP), JSON.stringify(setup), { survives: 'process-crash', mode: 0o600 });
}

/** Null: the container was not prepared. */
export function readSetup(bundle: string): unknown {
  return orElse<unknown>(() => JSON.parse(readFileSync(join(bundle, SETUP), 'utf8')), null);
}

export async function removeBundle(bundle: string): Promise<void> {
  await rm(bundle, { recursive: true, force: true });
}

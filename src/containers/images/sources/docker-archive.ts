/**
 * Images in a file that `docker save` or skopeo wrote. It has no manifest of the usual kind, so one is made from its
 * list of layers, which are not compressed: their digests are the diff ids of the configuration.
 */
import { checkJsonLimits, MAX_VALUES } from '../../../base/parse-limits.js';
import { type Descriptor, parseConfigFile } from '../manifest.js';
import { parseReference, printReference } from '../reference.js';
import type { FileTree } from './file-tree.js';
import { digestOfBytes, type ImageSource } from './image-source.js';

const CONFIG_TYPE = 'application/vnd.oci.image.config.v1+json';
const LAYER_TYPE = 'application/vnd.oci.image.layer.v1.tar';

/** An item of `manifest.json`. */
interface SavedImage {
  readonly Config: string;
  readonly RepoTags?: readonly string[] | null;
  readonly Layers: readonly string[];
}

function isSavedImage(value: unknown): value is SavedImage {
  const { Config, RepoTags, Layers } = (value ?? {}) as Partial<SavedImage>;
  const areTexts = (list: unknown): boolean => Array.isArray(list) && list.every((item) => typeof item === 'string');
  return typeof Config === 'string' && areTexts(Layers) && areTexts(RepoTags ?? []);
}

function savedImagesIn(text: string): readonly SavedImage[] {
  checkJsonLimits(text, MAX_VALUES.item, { field: 'manifest.json' });

  try {
    const images: unknown = JSON.parse(text);
    if (Array.isArray(images) && images.every(isSavedImage)) return images;
  } catch {
    // The message would have a part of the text.
  }
  throw new Error('its manifest.json is invalid');
}

const fullName = (name: string): string => printReference(parseReference(name));

function selectImage(images: readonly SavedImage[], name: string | null): SavedImage {
  const names = images.flatMap(({ RepoTags }) => RepoTags ?? []);
  if (name === null) {
    if (images.length === 1) return images[0]!;
    throw new Error(`it has ${images.length} images; choose one: ${names.join(', ')}`);
  }
  const found = images.find(({ RepoTags }) => RepoTags?.some((tag) => fullName(tag) === fullName(name)));
  if (found === undefined) throw new Error(`it has no image ${name}, only ${names.join(', ') || 'one without name'}`);
  return found;
}

const descriptorFor = (mediaType: string, digest: string, size: number): Descriptor => {
  return { mediaType, digest, size, platform: null, refName: '' };
};

export function openDockerArchive(files: FileTree, name: string | null): ImageSource {
  const paths = new Map<string, string>();
  const pathOf = ({ digest }: Descriptor): string => paths.get(digest)!;
  return {
    async root() {
      const images = savedImagesIn((await files.read('manifest.json')).toString());
      const { Config, Layers } = selectImage(images, name);
      const configBytes = await files.read(Config);
      const config = descriptorFor(CONFIG_TYPE, digestOfBytes(configBytes), configBytes.length);
      paths.set(config.digest, Config);
      const { diffIds } = parseConfigFile(configBytes);
      if (diffIds.length !== Layers.length) throw new Error(`${Layers.length} layers, but ${diffIds.length} diff ids`);
      const layers: Descriptor[] = [];
      for (const [i, path] of Layers.entries()) {
        paths.set(diffIds[i]!, path);
        layers.push(descriptorFor(LAYER_TYPE, diffIds[i]!, await files.size(path)));
      }
      return Buffer.from(JSON.stringify({ schemaVersion: 2, config, layers }));
    },
    document: (descriptor) => files.read(pathOf(descriptor)),
    async layer(descriptor, use, onBytes) {
      await use(files.stream(pathOf(descriptor)));
      onBytes(descriptor.size);
    },
    close: () => files.close(),
  };
}

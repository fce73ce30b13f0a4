/** Images in a folder or archive with OCI's image layout, as skopeo, buildah and BuildKit write them. */
import { type Descriptor, parseDocument } from '../manifest.js';
import type { FileTree } from './file-tree.js';
import { type ImageSource, readDocument } from './image-source.js';

const blobPath = ({ digest }: Descriptor): string => `blobs/${digest.replace(':', '/')}`;

export function openLayout(files: FileTree, tag: string | null): ImageSource {
  return {
    async root() {
      const index = parseDocument(await files.read('index.json'));
      const manifests = 'manifests' in index ? index.manifests : [];
      const names = [...new Set(manifests.map(({ refName }) => refName))];
      if (tag === null && names.length > 1) throw new Error(`it has several images; choose one: ${names.join(', ')}`);
      const chosen = tag === null ? manifests : manifests.filter(({ refName }) => refName === tag);
      if (chosen.length === 0) throw new Error(`it has no image ${tag ?? ''}, only ${names.join(', ') || 'none'}`);
      // Several entries of one name are for different platforms.
      if (chosen.length > 1) return Buffer.from(JSON.stringify({ schemaVersion: 2, manifests: chosen }));
      return readDocument(this, chosen[0]!);
    },
    document: (descriptor) => files.read(blobPath(descriptor)),
    async layer(descriptor, use, onBytes) {
      await use(files.stream(blobPath(descriptor)));
      onBytes(descriptor.size);
    },
    close: () => files.close(),
  };
}

/**
 * Images in a registry. Facts: "OCI Distribution Specification", sections "Pulling manifests" and "Pulling blobs".
 */
import type { IncomingMessage } from 'node:http';
import { MeteError } from '../../../base/errors.js';
import { fileChunks } from '../file-chunks.js';
import { type Descriptor, MANIFEST_TYPES, MAX_DOCUMENT_BYTES } from '../manifest.js';
import type { RegistryReference } from '../reference.js';
import { digestOfBytes, type ImageSource } from '../sources/image-source.js';
import { authorize } from './authorization.js';
import type { RegistryCredentials } from './credentials.js';
import { downloadBlob } from './download.js';
import type { RegistryHttp } from './http.js';
import { readBody } from './read-body.js';
import { isTemporary, temporaryError, withRetries } from './retries.js';

export interface DownloadSteps {
  readonly download: (path: string) => Promise<void>;
  readonly use: (path: string) => Promise<void>;
}

export interface RegistrySourceOptions {
  readonly reference: RegistryReference;
  readonly http: RegistryHttp;
  readonly credentials: RegistryCredentials | null;
  readonly signal: AbortSignal;
  readonly retryMs: number;
  /** Provides a file for a blob, which may have its beginning, and removes it after `use`. */
  readonly withDownload: (digest: string, steps: DownloadSteps) => Promise<void>;
}

export class RegistrySource implements ImageSource {
  private authorization: string | null = null;

  constructor(private readonly options: RegistrySourceOptions) {}

  readonly root = async (): Promise<Buffer> => {
    const { tag, digest } = this.options.reference;
    const bytes = await this.read(`manifests/${digest ?? tag}`);
    const actual = digestOfBytes(bytes);
    if (digest === null || digest === actual) return bytes;
    const hint = 'pull again; the registry may be broken';
    const reason = `digest mismatch: its manifest is ${actual}`;
    throw new MeteError('WRONG_DIGEST', { field: 'image', value: digest, reason, hint });
  };

  readonly rootDigest = async (): Promise<string | null> => {
    const {
      reference: { tag, digest },
      signal,
    } = this.options;
    try {
      const response = await this.get(`manifests/${digest ?? tag}`, {}, true);
      response.resume();
      const found = response.headers['docker-content-digest'];
      return typeof found === 'string' ? found : null;
    } catch (error) {
      signal.throwIfAborted();
      if (isTemporary(error)) throw error;
      return null;
    }
  };

  readonly document = ({ mediaType, digest }: Descriptor): Promise<Buffer> => {
    const isManifest = (MANIFEST_TYPES as readonly string[]).includes(mediaType);
    return this.read(`${isManifest ? 'manifests' : 'blobs'}/${digest}`);
  };

  readonly layer: ImageSource['layer'] = (descriptor, use, onBytes) => {
    const { withDownload, signal, retryMs } = this.options;
    const { digest } = descriptor;
    const request = (from: number): Promise<IncomingMessage> =>
      this.get(`blobs/${digest}`, from === 0 ? {} : { range: `bytes=${from}-` });
    return withDownload(digest, {
      download: (path) => downloadBlob({ descriptor, path, signal, retryMs, onBytes, request }),
      use: (path) => use(fileChunks(path)),
    });
  };

  readonly close = (): Promise<void> => Promise.resolve();

  private read(path: string): Promise<Buffer> {
    const attempt = async (): Promise<Buffer> => readBody(await this.get(path, {}), MAX_DOCUMENT_BYTES);
    return withRetries(attempt, this.options);
  }

  /** Resolves with status 200 or 206. */
  private async get(path: string, more: Readonly<Record<string, string>>, isHead = false): Promise<IncomingMessage> {
    const { http, reference, credentials, signal } = this.options;
    const { host, repository } = reference;
    const base = await http.baseUrl(host, signal);
    const url = new URL(`v2/${repository}/${path}`, base);
    const accept = path.startsWith('manifests/') ? { accept: MANIFEST_TYPES.join(', ') } : {};
    const send = (): Promise<IncomingMessage> => {
      const authorization: Record<string, string> =
        this.authorization === null ? {} : { authorization: this.authorization };
      return http.send({ url, headers: { ...accept, ...more, ...authorization }, signal, isHead });
    };
    let response = await send();
    if (response.statusCode === 401) {
      response.resume();
      this.authorization = await authorize(response, { http, base, repository, credentials, signal });
      response = await send();
    }
    if (response.statusCode === 200 || response.statusCode === 206) return response;
    response.resume();
    throw this.refusal(response);
  }

  private refusal(response: IncomingMessage): MeteError {
    const { statusCode: status = 0 } = response;
    const { reference, credentials } = this.options;
    const detail = { field: 'image', value: `${reference.host}/${reference.repository}` };
    const given = credentials === null ? 'there are no credentials for it' : 'the credentials are invalid';
    if (status === 401) {
      const hint = 'check its name, and --docker-config or the config of the image';
      return new MeteError('NOT_AUTHENTICATED', { ...detail, reason: `access denied: ${given}`, hint });
    }
    if (status === 403) {
      const hint = 'ask the owner of the repository for access';
      return new MeteError('FORBIDDEN', { ...detail, reason: 'access denied', hint });
    }
    if (status === 404) {
      const reason = `the registry does not have ${reference.digest ?? reference.tag}`;
      return new MeteError('NOT_FOUND', { ...detail, reason, hint: 'check name and tag' });
    }
    const reason = status === 429 ? 'too many requests' : `the registry responded with status ${status}`;
    if (status === 429 || status >= 500) return temporaryError(response, { ...detail, reason });
    return new MeteError('INVALID_ARGUMENT', { ...detail, reason, hint: 'check the name of the image' });
  }
}

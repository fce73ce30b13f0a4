/** Objects in a bucket of S3, or of a server with its API. The variables are those of AWS' own tools. */
import { invalid, MeteError } from '../../../base/errors.js';
import type { ListedObject, ObjectBackend } from './object-backend.js';
import { S3mini } from './s3-package.js';
import { Attempts, responseIn, SETTINGS_HINT } from './s3-retries.js';

export type Environment = Readonly<Record<string, string | undefined>>;

const REQUEST_TIMEOUT_MS = 60_000;
const KEYS_PER_PAGE = 1000;
const PIECE_BYTES = 256 * 1024;

/**
 * Signature Version 4 encodes all characters of a query but letters, digits and `-._~`. The client, whose version is
 * pinned, leaves five more as they are. This private method of it prints the query for the URL and for the signature.
 */
function encodeQueriesStrictly(client: S3mini): void {
  const inner = client as unknown as { _buildCanonicalQueryString(query: unknown): string };
  const print = inner._buildCanonicalQueryString.bind(client);
  const encode = (character: string): string => `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
  inner._buildCanonicalQueryString = (query) => print(query).replace(/[!'()*]/g, encode);
}

function clientOf(location: string, bucket: string, environment: Environment): S3mini {
  const variable = (...names: string[]): string | undefined => names.map((name) => environment[name]).find(Boolean);

  const accessKeyId = variable('AWS_ACCESS_KEY_ID');
  const secretAccessKey = variable('AWS_SECRET_ACCESS_KEY');
  if (accessKeyId === undefined || secretAccessKey === undefined) {
    throw invalid('--store', location, 'S3 needs credentials', 'set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY');
  }
  if (variable('AWS_SESSION_TOKEN') !== undefined) {
    const hint = 'use a long-term access key, and unset AWS_SESSION_TOKEN';
    throw invalid('--store', location, 'temporary credentials are not supported', hint);
  }

  const region = variable('AWS_REGION', 'AWS_DEFAULT_REGION') ?? 'us-east-1';
  const server = variable('AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL') ?? `https://s3.${region}.amazonaws.com`;
  if (!/^https?:\/\//.test(server) || !URL.canParse(server)) {
    throw invalid('AWS_ENDPOINT_URL', server, 'it is not an HTTP URL', 'write https://s3.example.org');
  }

  const endpoint = `${server.replace(/\/+$/, '')}/${bucket}`;
  return new S3mini({ accessKeyId, secretAccessKey, region, endpoint, requestAbortTimeout: REQUEST_TIMEOUT_MS });
}

/** The bytes of a body from an offset on. A body that is cut yields nothing of its last piece. */
async function* piecesFrom(body: AsyncIterable<Uint8Array>, offset: number): AsyncGenerator<Uint8Array> {
  let chunks: Uint8Array[] = [];
  let bytes = -offset;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > 0) chunks.push(chunk.subarray(Math.max(0, chunk.length - bytes)));
    if (bytes < PIECE_BYTES) continue;

    yield Buffer.concat(chunks);
    chunks = [];
    bytes = 0;
  }
  if (bytes > 0) yield Buffer.concat(chunks);
}

export class S3Objects implements ObjectBackend {
  private readonly client: S3mini;
  /** Empty, or with a slash at its end. */
  private readonly prefix: string;

  /** `location`: `s3://BUCKET[/PREFIX]`. Throws MeteError INVALID_ARGUMENT. */
  constructor(
    readonly location: string,
    environment: Environment,
  ) {
    const [bucket = '', ...folders] = location.slice('s3://'.length).split('/');
    if (!/^[\w.-]+$/.test(bucket)) throw invalid('--store', location, 'it has no bucket', 'write s3://BUCKET/PREFIX');

    this.prefix = folders.map((folder) => (folder === '' ? '' : `${folder}/`)).join('');
    this.client = clientOf(location, bucket, environment);
    encodeQueriesStrictly(this.client);
  }

  put(key: string, content: Uint8Array): Promise<void> {
    return this.retrying(async () => {
      const response = await this.client.putObject(this.prefix + key, content);
      await response.arrayBuffer();
    });
  }

  async read(key: string): Promise<AsyncIterable<Uint8Array> | null> {
    const body = await this.retrying(() => this.bodyOf(key));
    return body === null ? null : this.resuming(key, body);
  }

  sizeOf(key: string): Promise<number | null> {
    return this.retrying(() =>
      this.client.getContentLength(this.prefix + key).catch((error: unknown) => {
        if (responseIn(error)?.status === 404) return null;
        throw error;
      }),
    );
  }

  async remove(key: string): Promise<void> {
    await this.retrying(() => this.client.deleteObject(this.prefix + key));
  }

  async list(): Promise<ListedObject[]> {
    // The prefix is cut off by its slashes: servers write some characters as entities that the client does not decode.
    const depth = this.prefix.split('/').length - 1;
    const listed: ListedObject[] = [];
    let token: string | undefined;
    do {
      const page = await this.retrying(() => this.client.listObjectsPaged('/', this.prefix, KEYS_PER_PAGE, token));
      if (page?.objects == null) throw this.unavailable('there is no such bucket', SETTINGS_HINT);

      for (const { Key, Size, LastModified } of page.objects) {
        const key = Key.split('/').slice(depth).join('/');
        if (key.includes('/')) listed.push({ key, bytes: Number(Size), modifiedMs: new Date(LastModified).getTime() });
      }
      token = page.nextContinuationToken;
    } while (token);
    return listed;
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  private async bodyOf(key: string): Promise<AsyncIterable<Uint8Array> | null> {
    return (await this.client.getObjectResponse(this.prefix + key))?.body ?? null;
  }

  /** Requests an object again if its response is cut. The content of a key never changes. */
  private async *resuming(key: string, first: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const attempts = new Attempts(this.location);
    let body: AsyncIterable<Uint8Array> | null = first;
    let offset = 0;

    while (body !== null) {
      try {
        for await (const piece of piecesFrom(body, offset)) {
          offset += piece.length;
          yield piece;
        }
        return;
      } catch (error) {
        await attempts.failed(error);
      }
      body = await attempts.run(() => this.bodyOf(key));
    }
    throw this.unavailable('an object was removed while it was read', 'retry');
  }

  private retrying<T>(request: () => Promise<T>): Promise<T> {
    return new Attempts(this.location).run(request);
  }

  private unavailable(reason: string, hint: string): MeteError {
    return new MeteError('UNAVAILABLE', { field: '--store', value: this.location, reason, hint });
  }
}

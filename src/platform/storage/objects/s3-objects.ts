/** Objects in a bucket of S3, or of a server with its API. The variables are those of AWS' own tools. */
import { errorMessage, invalid, MeteError } from '../../../base/errors.js';
import type { ListedObject, ObjectBackend } from './object-backend.js';
import { S3mini } from './s3-package.js';

export type Environment = Readonly<Record<string, string | undefined>>;

const REQUEST_TIMEOUT_MS = 60_000;
const HINT = 'check the bucket, and AWS_ENDPOINT_URL, AWS_REGION, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY';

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

/** The client wraps the error that has the status or the reason. */
function causesOf(error: unknown): unknown[] {
  return error instanceof Error && error.cause !== undefined ? [error, ...causesOf(error.cause)] : [error];
}

function isNotFound(error: unknown): boolean {
  return causesOf(error).some((cause) => (cause as { status?: unknown } | null)?.status === 404);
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
  }

  put(key: string, content: Uint8Array): Promise<void> {
    return this.explaining(async () => {
      const response = await this.client.putObject(this.prefix + key, content);
      await response.arrayBuffer();
    });
  }

  read(key: string): Promise<AsyncIterable<Uint8Array> | null> {
    return this.explaining(async () => (await this.client.getObjectResponse(this.prefix + key))?.body ?? null);
  }

  sizeOf(key: string): Promise<number | null> {
    return this.explaining(() =>
      this.client.getContentLength(this.prefix + key).catch((error: unknown) => {
        if (isNotFound(error)) return null;
        throw error;
      }),
    );
  }

  async remove(key: string): Promise<void> {
    await this.explaining(() => this.client.deleteObject(this.prefix + key));
  }

  list(): Promise<ListedObject[]> {
    return this.explaining(async () => {
      const objects = await this.client.listObjects('/', this.prefix);
      if (objects === null) throw new Error('there is no such bucket');

      const listed = objects.map(({ Key, Size, LastModified }) => ({
        key: Key.slice(this.prefix.length),
        bytes: Number(Size),
        modifiedMs: new Date(LastModified).getTime(),
      }));
      return listed.filter(({ key }) => key.includes('/'));
    });
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  private async explaining<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (cause) {
      const reason = errorMessage(causesOf(cause).at(-1)) || errorMessage(cause);
      throw new MeteError('UNAVAILABLE', { field: '--store', value: this.location, reason, hint: HINT, cause });
    }
  }
}

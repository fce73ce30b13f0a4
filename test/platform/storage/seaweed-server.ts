/** A real S3 server for tests: SeaweedFS, from conda-forge's package `seaweedfs`. It checks signatures. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { S3mini } from 's3mini';
import { createServerProcess, freePorts, hasProgram } from '../ha/server-process.js';

/** The reason for `skip`. Debian has no package, so not every machine of CI has it. */
export const NO_SEAWEED = !hasProgram('weed') && 'SeaweedFS (weed) is not installed';

export const BUCKET = 'files';

export interface SeaweedServer {
  /** The variables with which a process reaches it. */
  readonly environment: Record<string, string>;
  close(): Promise<void>;
}

const PORT_FLAGS = ['master', 'volume', 'filer', 's3'].flatMap((part) => [`-${part}.port`, `-${part}.port.grpc`]);

export async function startSeaweed(): Promise<SeaweedServer> {
  const directory = mkdtempSync(join(tmpdir(), 'mete-seaweed-'));
  const credentials = { accessKey: 'tests', secretKey: 'a secret of the tests' };
  const identity = { name: 'tests', credentials: [credentials], actions: ['Admin', 'Read', 'Write', 'List'] };
  writeFileSync(join(directory, 's3.json'), JSON.stringify({ identities: [identity] }));

  const ports = await freePorts(PORT_FLAGS.length);
  const server = `http://127.0.0.1:${ports[PORT_FLAGS.indexOf('-s3.port')]}`;
  const keys = { accessKeyId: credentials.accessKey, secretAccessKey: credentials.secretKey };
  const client = new S3mini({ ...keys, endpoint: `${server}/${BUCKET}`, region: 'us-east-1' });
  const isWritable = async (): Promise<boolean> => {
    if (!(await client.bucketExists())) await client.createBucket();
    return (await client.putObject('ready', 'x')).ok;
  };

  const command = [
    ...['weed', 'server', `-dir=${directory}`, '-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-master.telemetry=false'],
    ...['-master.volumeSizeLimitMB=64', '-volume.max=20', '-volume.minFreeSpace=0'],
    ...['-s3', `-s3.config=${join(directory, 's3.json')}`, '-s3.port.iceberg=0'],
    ...PORT_FLAGS.map((flag, i) => `${flag}=${ports[i]}`),
  ];
  const weed = createServerProcess(command, () => isWritable().catch(() => false));
  const close = async (): Promise<void> => {
    await weed.kill();
    rmSync(directory, { recursive: true, force: true });
  };
  await weed.start().catch((error: Error) => close().then(() => Promise.reject(error)));

  const environment = {
    AWS_ENDPOINT_URL: server,
    AWS_ENDPOINT_URL_S3: server,
    AWS_REGION: 'us-east-1',
    AWS_ACCESS_KEY_ID: keys.accessKeyId,
    AWS_SECRET_ACCESS_KEY: keys.secretAccessKey,
    AWS_SESSION_TOKEN: '',
  };
  return { environment, close };
}

/** Pulls images through the Docker Engine. */
import { MeteError } from '../../base/errors.js';
import type { DockerEngine } from './engine.js';

/** Credentials for a registry, as `docker login` stores them. */
export type RegistryLogin = { readonly serveraddress: string } & (
  { readonly username: string; readonly password: string } | { readonly identitytoken: string }
);

export interface PullOptions {
  readonly login?: RegistryLogin | null | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Adds the default tag: without one the engine pulls all tags of a repository. */
export function withTag(image: string): string {
  const name = image.slice(image.lastIndexOf('/') + 1);
  return name.includes(':') || name.includes('@') ? image : `${image}:latest`;
}

interface Progress {
  readonly error?: string;
}

/** The error among the lines that report the progress; null: the image was pulled. */
function errorIn(text: string): string | null {
  for (const line of text.split('\n')) {
    if (!line.includes('"error"')) continue;
    const { error } = JSON.parse(line) as Progress;
    if (error !== undefined) return error;
  }
  return null;
}

/** Pulls an image. Rejects with MeteError, whose reason is the message of the engine. */
export async function pullImage(engine: DockerEngine, image: string, options: PullOptions = {}): Promise<void> {
  const { login = null, signal } = options;
  const headers = login === null ? {} : { 'x-registry-auth': Buffer.from(JSON.stringify(login)).toString('base64url') };
  const query = { fromImage: withTag(image) };
  let reason: string | null;
  try {
    const response = await engine.open({ method: 'POST', path: '/images/create', query, headers, signal });
    let last = '';
    reason = null;
    for await (const chunk of response) {
      const text = last + String(chunk);
      const end = text.lastIndexOf('\n') + 1;
      reason ??= errorIn(text.slice(0, end));
      last = text.slice(end);
    }
    reason ??= errorIn(last);
  } catch (error) {
    if (!(error instanceof MeteError) || error.code === 'UNREACHABLE') throw error;
    reason = error.reason;
  }
  if (reason === null) return;
  throw new MeteError('NOT_AVAILABLE', {
    field: 'image',
    value: image,
    reason: `it cannot be pulled: ${reason}`,
    hint: 'check its name, the registry, and the credentials of --docker-config',
  });
}

/** `pulled`: a registry has had the image. Null: the engine lacks it. */
export async function originOf(engine: DockerEngine, image: string): Promise<'pulled' | 'built' | null> {
  const found = await engine.jsonIfFound<{ RepoDigests?: string[] | null }>({ path: `/images/${withTag(image)}/json` });
  if (found === null) return null;
  return (found.RepoDigests ?? []).length > 0 ? 'pulled' : 'built';
}

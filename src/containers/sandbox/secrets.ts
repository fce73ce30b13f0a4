/**
 * Resolves the secrets of tasks. A reference names a file in the directory of `--secret-dir`: `name`, or `name/key`.
 * To add another back end, implement `SecretResolver`, and choose it in src/daemon/agent.ts.
 */
import { join } from 'node:path';
import { MeteError } from '../../base/errors.js';
import type { FrameworkInfo } from '../../protocol/messages/framework.js';
import { contentOf, SECRET_NAME, SECRET_NAME_HINT } from '../../protocol/messages/hidden-secrets.js';
import type { Secret } from '../../protocol/messages/secret.js';
import { findOnHost, readOnHost } from '../processes/host-files.js';

type Owner = Pick<FrameworkInfo, 'user' | 'principal'>;

/**
 * Returns the content of a secret for a framework; absent: for an operator's container. Throws MeteError NOT_AVAILABLE; its text names
 * the secret and never contains it.
 */
export type SecretResolver = (secret: Secret, owner?: Owner) => Uint8Array;

/** The same for the framework of a container. */
export type ResolveSecret = (secret: Secret) => Uint8Array;

/** Mesos' agents limit messages, and so secrets, to some MB. */
const MAX_BYTES = 2 ** 20;

function unavailable(name: string | undefined, reason: string, hint: string): MeteError {
  return new MeteError('NOT_AVAILABLE', { field: 'secret', value: name, reason, hint });
}

function readSecretFile(directory: string, name: string): Uint8Array {
  const path = join(directory, name);
  const explaining = <T>(access: (file: string) => T): T => {
    try {
      return access(path);
    } catch (cause) {
      throw unavailable(name, `${path}: ${(cause as Error).message}`, 'let the user of the agent read it');
    }
  };

  const stats = explaining(findOnHost);
  if (stats === null) throw unavailable(name, 'this agent does not have it', `write it to ${path}`);
  if (!stats.isFile) {
    throw unavailable(name, `${path} is not a file`, 'set the key of the secret reference to the name of a file in it');
  }
  if (stats.size > MAX_BYTES) throw unavailable(name, `it is larger than ${MAX_BYTES} bytes`, 'shorten it');
  return explaining(readOnHost);
}

export interface SecretResolverOptions {
  /** Undefined: only secrets that contain their value are supported. */
  readonly directory: string | undefined;
  readonly mayUse: (owner: Owner, name: string) => boolean;
}

export function createSecretResolver({ directory, mayUse }: SecretResolverOptions): SecretResolver {
  return (secret, owner = { user: '' }) => {
    const { reference } = secret;
    if (reference === undefined) {
      const content = contentOf(secret);
      if (content !== undefined) return content;
      throw unavailable(undefined, 'it has neither a reference nor a value', 'set one of them');
    }
    const { name, key } = reference;
    const full = key === undefined ? name : `${name}/${key}`;
    if (directory === undefined) {
      throw unavailable(full, 'this agent has no secrets', 'start the agent with --secret-dir DIRECTORY');
    }
    if (!SECRET_NAME.test(full)) throw unavailable(full, 'invalid name', SECRET_NAME_HINT);
    if (!mayUse(owner, full)) {
      const hint = 'name it in --operators, or allow it in the list use_secrets of --acls, on master and agent';
      throw unavailable(full, `the principal ${owner.principal ?? 'of the framework'} may not use it`, hint);
    }
    return readSecretFile(directory, full);
  };
}

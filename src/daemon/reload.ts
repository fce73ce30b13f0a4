/**
 * Reloads the certificates, credentials and ACLs of a master or agent, when one of their files has changed and on
 * request. All files are read first; if one is invalid, the former settings stay in force.
 */
import { statSync } from 'node:fs';
import { type Acls, aclsToJson } from '../authorizer/acls.js';
import type { LogFunction } from '../base/core.js';
import { errorMessage, invalid } from '../base/errors.js';
import { orElse } from '../base/or-else.js';
import { readCredentials } from '../platform/settings/credentials.js';
import { LiveCredentials } from '../platform/tls/live-credentials.js';
import type { Credentials } from '../platform/tls/password-hash.js';
import type { Tls } from '../platform/tls/tls.js';
import { fileOfAcls } from './settings/access-settings.js';

const CHECK_MS = 1000;

/** Where the settings of a daemon come from. */
export interface SettingsSource<C> {
  /** The configuration file. */
  readonly file?: string | undefined;
  /** Loads the settings again. Throws MeteError. */
  readonly read: () => C;
}

/** Reads a part of the settings. Returns the function that applies it. Throws MeteError. */
type Reader<C> = (config: C) => () => void;

export interface ReloadOptions<C> {
  readonly config: C;
  readonly source: SettingsSource<C>;
  readonly tls: Tls | null;
  /** The files that `readers` read. */
  readonly filesOf: (config: C) => readonly (string | undefined)[];
  readonly readers: readonly Reader<C>[];
  /** Called when the certificates have changed. */
  readonly onCertificates: () => void;
  readonly log: LogFunction;
}

function stampOf(paths: readonly (string | undefined)[]): string {
  const stamp = (path: string): string => {
    const stats = statSync(path);
    return stats.isFile() ? `${stats.mtimeMs} ${stats.ino} ${stats.size}` : '';
  };
  return paths.map((path) => (path === undefined ? '' : orElse(() => stamp(path), 'missing'))).join();
}

/** A pipe can be read only once, and to read it again could block. */
function isPipe(path: string | undefined): boolean {
  return path !== undefined && orElse(() => !statSync(path).isFile(), /^\/(dev|proc)\//.test(path));
}

export function watchSettings<C extends { readonly acls: Acls | undefined }>(
  options: ReloadOptions<C>,
): { readonly reload: () => void; readonly stop: () => void } {
  const { source, tls, readers, log } = options;
  const filesOf = (config: C) => [source.file, fileOfAcls(config.acls), ...options.filesOf(config)];
  let files = filesOf(options.config);
  let stamp = stampOf(files);
  let material = tls?.material;
  let hasFailed = false;

  const checkCertificates = (): void => {
    if (tls?.material === material) return;
    material = tls?.material;
    log('info', 'reloaded the certificates');
    options.onCertificates();
    // Half-copied certificates may have held back the other files.
    if (hasFailed) reload();
  };
  const reload = (): void => {
    stamp = stampOf(files);
    try {
      const pipe = files.find(isPipe);
      if (pipe !== undefined) throw invalid('file', pipe, 'it is not a regular file', 'restart the process');

      const config = source.read();
      const changes = readers.map((read) => read(config));
      tls?.reload();
      for (const apply of changes) apply();

      const named = filesOf(config);
      if (named.join() !== files.join()) stamp = stampOf((files = named));
      hasFailed = false;
      log('info', 'reloaded the credentials and ACLs');
    } catch (error) {
      hasFailed = true;
      log('error', 'settings not reloaded; the former ones stay in force', { error: errorMessage(error) });
    }
    checkCertificates();
  };

  const timer = setInterval(() => (stampOf(files) === stamp ? checkCertificates() : reload()), CHECK_MS).unref();
  return { reload, stop: () => clearInterval(timer) };
}

/** Whether authentication or authorization is on is decided at the start, so that no typo turns it off. */
function checkPresence(flag: string, wasSet: boolean, isSet: boolean): void {
  if (wasSet !== isSet) throw invalid(flag, undefined, `it was ${isSet ? 'added' : 'removed'}`, 'restart the process');
}

export function aclsReader(
  first: Acls | undefined,
  use: (acls: Acls) => void,
): Reader<{ readonly acls: Acls | undefined }> {
  const textOf = (acls: Acls): string => JSON.stringify(aclsToJson(acls));
  let current = first === undefined ? '' : textOf(first);

  return ({ acls }) => {
    checkPresence('--acls', first !== undefined, acls !== undefined);
    return () => {
      if (acls === undefined || textOf(acls) === current) return;
      current = textOf(acls);
      use(acls);
    };
  };
}

export function credentialsReader<C>(
  known: Credentials | undefined,
  flag: string,
  pathOf: (config: C) => string | undefined,
  warn: (text: string) => void,
): Reader<C> {
  return (config) => {
    const path = pathOf(config);
    checkPresence(flag, known instanceof LiveCredentials, path !== undefined);
    const next = path === undefined ? new Map() : readCredentials(path, flag, warn);
    return () => {
      if (known instanceof LiveCredentials) known.replace(next);
    };
  };
}

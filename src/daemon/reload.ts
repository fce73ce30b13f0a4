/**
 * Reloads the certificates, credentials and ACLs of a master or agent, when one of their files has changed and on
 * request. Each part is reloaded by itself; if its files are invalid, its former settings stay in force.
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
import { type Watched, watchFiles } from './file-watch.js';
import { fileOfAcls } from './settings/access-settings.js';

/** Where the settings of a daemon come from. */
export interface SettingsSource<C> {
  /** The configuration file. */
  readonly file?: string | undefined;
  /** Loads the settings again. Throws MeteError. */
  readonly read: () => C;
}

/** A part of the settings that has a file of its own. */
interface SettingsPart<C> {
  readonly name: string;
  readonly fileOf: (config: C) => string | undefined;
  /** Reads the file and applies it. Throws MeteError, and then changes nothing. */
  readonly apply: (config: C) => void;
}

export interface ReloadOptions<C> {
  readonly config: C;
  readonly source: SettingsSource<C>;
  readonly tls: Tls | null;
  /** The rules that a configuration stands for; absent: its ACLs. */
  readonly aclsOf?: (config: C) => Acls | undefined;
  readonly useAcls: (acls: Acls) => void;
  readonly parts: readonly SettingsPart<C>[];
  /** Gets for the ACLs and each part whether its last reload has failed. */
  readonly failures: Map<string, boolean>;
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

function checkRegular(path: string | undefined): void {
  if (isPipe(path)) throw invalid('file', path, 'it is not a regular file', 'restart the process');
}

export function watchSettings<C extends { readonly acls: Acls | undefined }>(
  options: ReloadOptions<C>,
): { readonly reload: () => void; readonly stop: () => void } {
  const { source, tls, parts, failures, log, aclsOf = ({ acls }: C) => acls } = options;
  let { config } = options;
  const filesNow = () => [source.file, fileOfAcls(config.acls), ...parts.map(({ fileOf }) => fileOf(config))];
  let stamp = stampOf(filesNow());
  let material = tls?.material;
  const reloadAcls = aclsReloader(aclsOf(config), options.useAcls);
  for (const name of ['acls', ...parts.map((part) => part.name)]) failures.set(name, false);

  const checkCertificates = (): void => {
    if (tls?.material === material) return;
    material = tls?.material;
    log('info', 'reloaded the certificates');
    options.onCertificates();
  };
  const succeeds = (part: string, apply: () => void): boolean => {
    try {
      apply();
      return true;
    } catch (error) {
      log('error', 'settings not reloaded; the former ones stay in force', { part, error: errorMessage(error) });
      return false;
    }
  };
  // The configuration contains the ACLs. If it is invalid, the other parts are read from their former paths.
  const reloadConfig = (): void => {
    for (const path of [source.file, fileOfAcls(config.acls)]) checkRegular(path);
    const next = source.read();
    checkPresence('--acls', config.acls !== undefined, next.acls !== undefined);
    reloadAcls(aclsOf(next));
    config = next;
  };
  const reload = (): void => {
    const files = filesNow();
    stamp = stampOf(files);
    failures.set('acls', !succeeds('acls', reloadConfig));
    if (filesNow().join() !== files.join()) stamp = stampOf(filesNow());

    for (const { name, fileOf, apply } of parts) {
      const reloadPart = (): void => {
        checkRegular(fileOf(config));
        apply(config);
      };
      failures.set(name, !succeeds(name, reloadPart));
    }
    if (![...failures.values()].includes(true)) log('info', 'reloaded the credentials and ACLs');
  };

  const settings: Watched = {
    paths: () => filesNow().filter((path) => path !== undefined),
    check(isRequested) {
      if (isRequested || stampOf(filesNow()) !== stamp) reload();
    },
  };
  const tlsPaths = tls?.handOverWatch() ?? [];
  const certificates: Watched = {
    paths: () => tlsPaths,
    check(isRequested) {
      if (isRequested) succeeds('certificates', () => tls?.reload());
      else tls?.reloadIfChanged();
      checkCertificates();
    },
  };

  const { request, stop } = watchFiles([certificates, settings], log);
  return { reload: request, stop };
}

/** Whether authentication or authorization is on is decided at the start, so that no typo turns it off. */
function checkPresence(flag: string, wasSet: boolean, isSet: boolean): void {
  if (wasSet !== isSet) throw invalid(flag, undefined, `it was ${isSet ? 'added' : 'removed'}`, 'restart the process');
}

function aclsReloader(first: Acls | undefined, use: (acls: Acls) => void): (acls: Acls | undefined) => void {
  const textOf = (acls: Acls): string => JSON.stringify(aclsToJson(acls));
  let current = first === undefined ? '' : textOf(first);

  return (acls) => {
    checkPresence('--operators', first !== undefined, acls !== undefined);
    if (acls === undefined || textOf(acls) === current) return;
    current = textOf(acls);
    use(acls);
  };
}

export function credentialsPart<C>(
  known: Credentials | undefined,
  flag: string,
  fileOf: (config: C) => string | undefined,
  warn: (text: string) => void,
): SettingsPart<C> {
  const apply = (config: C): void => {
    const path = fileOf(config);
    checkPresence(flag, known instanceof LiveCredentials, path !== undefined);
    if (known instanceof LiveCredentials && path !== undefined) known.replace(readCredentials(path, flag, warn));
  };
  return { name: 'credentials', fileOf, apply };
}

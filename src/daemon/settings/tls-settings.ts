/** Settings for TLS, of all processes and commands; also Mesos' variables LIBPROCESS_SSL_*. */
import type { Purpose } from '../../base/peer-certificate.js';
import { defined } from '../../base/defined.js';
import type { MasterLocator } from '../../base/ensemble-url.js';
import type { Certificate } from '../../platform/tls/certificates.js';
import { Tls, TLS_VERIFY, type TlsFiles, type TlsIdentity, withCertificate } from '../../platform/tls/tls.js';
import type { Config } from './config.js';
import { isPrivateMaster, isTaskAuthority } from './job-access.js';
import { optional, rejectValue, setting, type Warn } from '../../platform/settings/setting.js';
import { FILE, FLAG, oneOf, TEXT } from '../../platform/settings/value-types.js';

export const TLS_SETTINGS = {
  tlsCert: optional(FILE, 'certificate of this process in PEM; servers with one use TLS for all connections'),
  tlsKey: optional(FILE, 'private key of the certificate'),
  tlsCa: optional(FILE, 'certificate authorities to trust, a file or directory; may contain revocation lists'),
  tlsVerify: optional(
    oneOf(TLS_VERIFY),
    'none: verify no certificates; server: verify those of servers, and of clients that present one; mutual: also ' +
      'require one from every client; default: server',
  ),
  tlsCurves: optional(
    TEXT,
    'elliptic curves for the key exchange, preferred first, such as X25519:P-256; default: those of the system',
  ),
  tlsRequirePurpose: setting(
    FLAG,
    false,
    'reject certificates that do not say whether they are for a master, an agent or a user',
  ),
  tlsSupportDowngrade: setting(FLAG, false, 'also accept clear text from other machines, as PyMesos needs'),
};

type TlsConfiguration = Partial<Config<typeof TLS_SETTINGS>>;
type ClientConfiguration = TlsConfiguration & { readonly master?: MasterLocator | undefined };
type Environment = Readonly<Record<string, string | undefined>>;

/** An environment without settings for TLS: a cluster of its own on this machine uses clear text. */
export function withoutTls(environment: Environment): Record<string, string | undefined> {
  return Object.fromEntries(Object.entries(environment).filter(([name]) => !/^(METE_TLS_|LIBPROCESS_SSL_)/.test(name)));
}

/** The files that Mesos' variables name; null if they do not enable TLS. */
export function filesOfLibprocess(environment: Environment): TlsFiles | null {
  const value = (name: string): string | undefined => environment[`LIBPROCESS_SSL_${name}`] || undefined;
  const isSet = (name: string): boolean => ['1', 'true'].includes(value(name) ?? '');
  if (!isSet('ENABLED')) return null;
  // VERIFY_CERT and REQUIRE_CERT are the names before Mesos 1.9.
  const isMutual = isSet('REQUIRE_CLIENT_CERT') || isSet('REQUIRE_CERT');
  const verifiesServers = isSet('VERIFY_SERVER_CERT') || isSet('VERIFY_CERT');
  return {
    cert: value('CERT_FILE'),
    key: value('KEY_FILE'),
    ca: value('CA_FILE') ?? value('CA_DIR'),
    verify: isMutual ? 'mutual' : verifiesServers ? 'server' : 'none',
    supportsDowngrade: isSet('SUPPORT_DOWNGRADE'),
    curves: value('ECDH_CURVES') === 'auto' ? undefined : value('ECDH_CURVES'),
  };
}

/** The configured files; null without TLS. Files in mete's settings replace all of Mesos' variables. */
export function tlsFilesOf(config: TlsConfiguration, environment: Environment): TlsFiles | null {
  const { tlsCert: cert, tlsKey: key, tlsCa: ca, tlsVerify: verify, tlsCurves: curves } = config;
  const { tlsSupportDowngrade: supportsDowngrade, tlsRequirePurpose: requiresPurpose } = config;
  if ((cert ?? key ?? ca ?? verify) === undefined) {
    const files = filesOfLibprocess(environment);
    const downgrade = supportsDowngrade === true ? { supportsDowngrade } : {};
    return files === null ? null : { ...files, ...defined({ curves, requiresPurpose }), ...downgrade };
  }
  return { cert, key, ca, verify, supportsDowngrade, requiresPurpose, curves };
}

/** The authority of a task's cluster must not make its clients use TLS with a master that the task has started. */
export function withoutForeignAuthority(config: ClientConfiguration, environment: Environment): TlsConfiguration {
  const { master, tlsCa } = config;
  const isForeign = master !== undefined && isTaskAuthority(tlsCa, environment) && isPrivateMaster(master, environment);
  return isForeign ? { ...config, tlsCa: undefined, tlsVerify: undefined } : config;
}

/**
 * The TLS files of a client. It verifies the server's certificate unless a LIBPROCESS_SSL_VERIFY_* variable turns that
 * off. Mesos does not verify by default, which exposes passwords to a man-in-the-middle attack.
 */
export function tlsFilesOfClient(given: ClientConfiguration, environment: Environment): TlsFiles | null {
  const config = withoutForeignAuthority(given, environment);
  const stated = environment['LIBPROCESS_SSL_VERIFY_SERVER_CERT'] || environment['LIBPROCESS_SSL_VERIFY_CERT'];
  return tlsFilesOf(config, stated ? environment : { ...environment, LIBPROCESS_SSL_VERIFY_SERVER_CERT: '1' });
}

/**
 * The identity of a client; null: clear text. An address with `https://` requires TLS. `certificate` replaces that of
 * the settings. Throws MeteError.
 */
export function tlsOfClient(
  config: ClientConfiguration,
  environment: Environment,
  warn: Warn,
  certificate: Certificate | null = null,
): TlsIdentity | null {
  const files = tlsFilesOfClient(config, environment);
  const isRequired = config.master?.type === 'addresses' && config.master.isSecure === true;
  if (files === null && !isRequired) return null;
  const tls = new Tls(files ?? { curves: config.tlsCurves, requiresPurpose: config.tlsRequirePurpose }, warn);
  return certificate === null ? tls : withCertificate(tls, certificate);
}

/** The identity of a server; null: clear text. Throws MeteError. */
export function tlsOfServer(
  config: TlsConfiguration,
  environment: Environment,
  warn: Warn,
  purpose?: Purpose,
): Tls | null {
  const files = tlsFilesOf(config, environment);
  if (files === null) return null;
  if (files.cert === undefined) {
    const hint = 'set --tls-cert and --tls-key; create the files with: mete certs issue';
    return rejectValue('--tls-cert', undefined, 'a server with TLS needs a certificate', hint);
  }
  if (files.verify === 'none') warn('certificates are not verified, so connections can be intercepted (--tls-verify)');
  return new Tls(files, warn, purpose);
}

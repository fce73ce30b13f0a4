/**
 * How an agent without configured certificates belongs to its cluster. On the master's machine, its socket admits it,
 * and it gets a certificate only for its own clients. Elsewhere it joins with a token, and keeps its key and certificate
 * in its work directory.
 */
import { X509Certificate } from 'node:crypto';
import { hostname as machineName } from 'node:os';
import { join } from 'node:path';
import type { LogFunction } from '../base/core.js';
import { errorMessage, invalid, MeteError } from '../base/errors.js';
import { replaceFile } from '../base/replace-file.js';
import { readSecret } from '../platform/settings/credentials.js';
import { readStoredJsonFile } from '../platform/settings/text-file.js';
import { readIfPresent } from '../platform/system/files.js';
import { isOwnHost } from '../platform/system/own-addresses.js';
import { newKey } from '../platform/tls/certificates.js';
import { IssuedTls } from '../platform/tls/issued-tls.js';
import { type Applicant, joinCluster, requestCertificate } from '../platform/tls/join-cluster.js';
import { type JoinToken, readJoinToken, shortDigest } from '../platform/tls/join-token.js';
import type { TlsIdentity } from '../platform/tls/tls.js';
import type { Transport } from '../platform/transport/transport.js';
import type { JoinJson } from '../protocol/join.js';
import { allowsClearText } from './access-options.js';
import { MasterAccount } from './master-account.js';
import { hostsOf } from './master-authority.js';
import type { PlacedAgentConfiguration } from './settings/agent-settings.js';

const DAY_MS = 24 * 3600 * 1000;
/** A certificate lasts for a year, so a machine may be off for eleven months. */
const RENEWAL_AGE_MS = 30 * DAY_MS;

/** The contents of the file. */
interface Joined {
  readonly key: string;
  readonly cert: string;
  readonly ca: string;
  /** Those for which the certificate was requested. */
  readonly hosts: readonly string[];
  /** The digest of the token with which the machine has joined. */
  readonly token: string;
}

function tokenOf({ token, tokenFile }: PlacedAgentConfiguration, log: LogFunction): JoinToken | null {
  if (token !== undefined) return readJoinToken(token, '--token');
  if (tokenFile === undefined) return null;
  return readJoinToken(
    readSecret(tokenFile, '--token-file', (text) => log('warn', text)),
    '--token-file',
  );
}

function readJoined(path: string): Joined | null {
  const hint = 'delete the file, and start the agent with a new token (mete invite --agent)';
  return readIfPresent(path) === null ? null : (readStoredJsonFile(path, 'membership', hint) as Joined);
}

export class AgentMembership {
  /** The identity with which the agent listens, and connects once it has joined. */
  readonly tls = new IssuedTls();
  private readonly path: string;
  private readonly key: string;
  private readonly account: MasterAccount;
  private joined: Joined | null;
  /** Null once it is used. */
  private token: JoinToken | null;
  private joining: Promise<void> | null = null;
  private master: string | null = null;
  private readonly renewal = setInterval(() => void this.renew(), DAY_MS).unref();

  /** `onRefused`: the agent cannot ever connect. Throws MeteError INVALID_ARGUMENT. */
  constructor(
    private readonly config: PlacedAgentConfiguration,
    private readonly log: LogFunction,
    private readonly onRefused: (error: MeteError) => void,
  ) {
    this.path = join(config.workDir, 'membership.json');
    this.account = new MasterAccount(config.workDir);
    this.joined = readJoined(this.path);
    this.key = this.joined?.key ?? newKey();
    if (this.joined !== null) this.tls.use(this.joined, this.joined.ca);
    // The file of a token may be gone by now.
    const token =
      this.joined !== null && readIfPresent(config.tokenFile ?? this.path) === null ? null : tokenOf(config, log);
    this.token = token !== null && shortDigest(token.secret) === this.joined?.token ? null : token;
  }

  /** The identity for requests to the master; null: clear text. */
  get tlsToMaster(): TlsIdentity | null {
    return this.joined === null && this.token === null ? null : this.tls;
  }

  /** Throws MeteError INVALID_ARGUMENT if the agent would connect to another machine in clear text. */
  async checkMaster(host: string): Promise<void> {
    if (this.tlsToMaster !== null || allowsClearText(this.config, null) || (await isOwnHost(host)) !== false) return;
    const hint = 'run mete invite --agent on the master, and add its --token; for an open cluster, add --insecure';
    throw invalid('--master', host, 'it is another machine, and this one has not joined its cluster', hint);
  }

  /** The transport to the master. It joins before the first connection. */
  toMaster(transport: Transport): Transport {
    const connect: Transport['connect'] = async (options) => {
      const { host, hostname } = new URL(options.url);
      this.master = host;
      await this.checkMaster(hostname.replace(/^\[|\]$/g, ''));
      // The agent may begin another attempt before this one has ended.
      if (this.token !== null) await (this.joining ??= this.join(this.token).finally(() => (this.joining = null)));

      const { insecure, credential } = this.config;
      const tls = this.tlsToMaster;
      // With a password, the master proves that it knows the secret.
      const trust =
        tls === null
          ? { checksListener: !insecure && credential === undefined && this.account.accepts }
          : { tls, server: 'master' as const };
      const link = await transport.connect({ ...options, ...trust });
      if (tls === null && !insecure) this.account.keep();
      void this.renew();
      return link;
    };
    return { name: transport.name, listen: (options) => transport.listen(options), connect };
  }

  close(): void {
    clearInterval(this.renewal);
  }

  private applicant(): Applicant & Pick<Joined, 'hosts'> {
    const { config, key } = this;
    return {
      kind: 'agent',
      master: this.master!,
      key,
      hostname: config.hostname ?? machineName(),
      hosts: hostsOf(config),
    };
  }

  private async join(token: JoinToken): Promise<void> {
    const applicant = this.applicant();
    try {
      const joined = await joinCluster(applicant, token);
      this.keep(joined, applicant.hosts, shortDigest(token.secret));
      this.log('info', 'joined the cluster', { name: joined.name });
    } catch (error) {
      if (!(error instanceof MeteError) || error.code !== 'NOT_AUTHENTICATED') throw error;
      if (this.joined === null) {
        this.onRefused(error);
        throw error;
      }
      this.log('warn', 'the token is refused; using the certificate of this machine', { reason: error.reason });
    }
    this.token = null;
  }

  private keep({ cert, ca }: JoinJson, hosts: readonly string[], token: string): void {
    const joined = { key: this.key, cert, ca, hosts, token };
    replaceFile(this.path, JSON.stringify(joined), { survives: 'power-failure', mode: 0o600 });
    this.joined = joined;
    this.tls.use(joined, ca);
  }

  /** A failure is not final: the next connection or day tries again. */
  private async renew(): Promise<void> {
    const { joined, config } = this;
    if (this.master === null || (joined === null && config.insecure)) return;
    const applicant = this.applicant();
    try {
      if (joined === null) {
        const { cert, ca } = await requestCertificate({ ...applicant, checksListener: this.account.accepts }, null);
        return this.tls.use({ cert, key: this.key }, ca);
      }
      const isOld = Date.now() - Date.parse(new X509Certificate(joined.cert).validFrom) > RENEWAL_AGE_MS;
      if (!isOld && applicant.hosts.every((host) => joined.hosts.includes(host))) return;
      this.keep(await requestCertificate(applicant, this.tls), applicant.hosts, joined.token);
    } catch (error) {
      // A master with an election, or of the last release, gives no certificates.
      this.log(joined === null ? 'debug' : 'warn', 'failed to renew the certificate', { error: errorMessage(error) });
    }
  }
}

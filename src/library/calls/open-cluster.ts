/** Finds or starts the cluster of a client. */
import type { MasterLocator } from '../../base/ensemble-url.js';
import { invalid, MeteError } from '../../base/errors.js';
import { DEFAULT_MASTER } from '../../base/mesos-defaults.js';
import { orElse } from '../../base/or-else.js';
import { MASTERS } from '../../daemon/settings/cluster-types.js';
import { loadConfig } from '../../daemon/settings/config.js';
import { isTaskAuthority, jobCredential, masterOfJob } from '../../daemon/settings/job-access.js';
import { readContexts, type SavedContext } from '../../daemon/settings/saved-contexts.js';
import { TLS_SETTINGS, tlsFilesOf, withoutForeignAuthority } from '../../daemon/settings/tls-settings.js';
import { Tls, type TlsFiles } from '../../platform/tls/tls.js';
import { checkNames } from '../check-options.js';
import { ClusterClient, type ClusterPlace } from './cluster.js';
import type { Cluster, ConnectOptions } from './cluster-types.js';
import { startAgent, startMaster } from '../services/services.js';

const OPTIONS = [
  'local',
  'role',
  'tls',
  'credential',
  'connectTimeoutMs',
  'advertisedHost',
  'port',
  'external',
  'onLog',
];
const PACKAGE_NAME = /^(@[\w.-]+\/)?\w[\w.-]*$/;

/** A master and an agent in this process. */
async function startLocal(): Promise<ClusterPlace> {
  const master = await startMaster({ port: 0 });
  try {
    const agent = await startAgent({ master: master.url });
    const release = async (): Promise<void> => {
      await agent.close();
      await master.close();
    };
    return { masters: [master.address], release };
  } catch (error) {
    await master.close();
    throw error;
  }
}

/** Its errors name the option instead of flags. */
function tlsOfOption(files: TlsFiles): Tls {
  try {
    return new Tls(files);
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    const named = (text: string): string => text.replaceAll('--tls-', 'tls.');
    const { code, field, value, reason, hint, cause } = error;
    throw new MeteError(code, { field: named(field), value, reason: named(reason), hint: named(hint), cause });
  }
}

/** The context that has certificates for this master, such as that of `mete join`. The current one comes first. */
function contextFor(masters: MasterLocator): SavedContext | undefined {
  const placeIn = (given: MasterLocator): string =>
    JSON.stringify(given.type === 'addresses' ? given.addresses : given);
  const { current, contexts } = readContexts(process.env);
  return [contexts.get(current ?? ''), ...contexts.values()].find(
    (one) => one?.tlsCert !== undefined && placeIn(MASTERS.read(one.master, 'context')) === placeIn(masters),
  );
}

/** The certificates of the variables METE_TLS_*, or else of a context; null without them. */
function savedTls(masters: MasterLocator): Tls | null {
  const { env } = process;
  const given = withoutForeignAuthority({ ...loadConfig(TLS_SETTINGS, {}, env, undefined), master: masters }, env);
  const ofVariables = tlsFilesOf(given, {});
  const ofContext = (): TlsFiles | null => tlsFilesOf(contextFor(masters) ?? {}, {});

  // The variables of a task are not the user's choice, and the files of its submitter may be closed to it.
  const isOfTask = given.tlsCert === undefined && isTaskAuthority(given.tlsCa, env);
  const files = isOfTask ? (orElse(ofContext, null) ?? ofVariables) : (ofVariables ?? ofContext());
  return files && new Tls(files);
}

function placeOf(master: string | undefined, { tls: files, credential: password }: ConnectOptions): ClusterPlace {
  const variable = process.env['METE_MASTER'] || masterOfJob(process.env);
  const isGiven = master !== undefined || variable === undefined;
  const masters = MASTERS.read(master ?? variable ?? DEFAULT_MASTER, isGiven ? 'master' : 'METE_MASTER');
  // An address with http:// names a cluster without TLS, whatever the variables say about another one.
  const tls = files ? tlsOfOption(files) : master?.startsWith('http://') === true ? null : savedTls(masters);
  const credential = password ?? jobCredential(masters, tls, process.env);
  return {
    masters,
    ...(tls && { tls }),
    ...(credential && { credential }),
    release: () => Promise.resolve(),
  };
}

export async function openCluster(master: string | undefined, options: ConnectOptions): Promise<Cluster> {
  checkNames(options, OPTIONS);
  const { external = [] } = options;
  if (!Array.isArray(external) || !external.every((name) => typeof name === 'string' && PACKAGE_NAME.test(name))) {
    throw invalid('external', external, 'it is not a list of package names', "write ['sharp']");
  }
  if (options.local === true && master !== undefined) {
    throw invalid('master', master, 'it is given together with { local: true }', 'leave one of them out');
  }
  const place = options.local === true ? await startLocal() : placeOf(master, options);
  return new ClusterClient(place, options).open();
}

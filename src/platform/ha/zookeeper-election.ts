/**
 * Leader election by ZooKeeper, with the znodes of Mesos. Each master has an ephemeral sequential znode
 * `json.info_NNNNNNNNNN` with its MasterInfo below the path of the URL; the lowest number is the leader. After a
 * session expiry a new session is opened and detection continues; a candidacy ends with its session.
 *
 * Transactions that check the znode confirm a candidacy. They pass through the leader of the ensemble and a quorum, so
 * a partitioned server cannot confirm it.
 */
import type { MeteError } from '../../base/errors.js';
import { startTimer } from '../../base/long-timer.js';
import { sleep } from '../../base/wait.js';
import type { MasterInfo } from '../../protocol/messages/framework.js';
import {
  leadingEntry,
  MASTER_ENTRY,
  type MasterEntry,
  masterEntryOf,
  parseMasterEntry,
  printMasterEntry,
} from '../../protocol/stored/master-znode.js';
import { LeaderNotifier, type Candidacy, type Election, type ElectionOptions } from './election.js';
import { LeaderRefresh } from './leader-refresh.js';
import { ZooKeeperSession } from './zookeeper-session.js';

const RETRY_DELAY_MS = 200;

export class ZooKeeperElection implements Election {
  /** The current session; replaced after a session expiry. */
  session: ZooKeeperSession;
  private readonly notifier = new LeaderNotifier();
  private isClosed = false;
  /** There are listeners for the leader. */
  private isWatching = false;
  private readonly refresh = new LeaderRefresh(() => this.detectLeader());

  constructor(private readonly options: ElectionOptions) {
    this.session = this.open();
  }

  private open(): ZooKeeperSession {
    const { url, sessionTimeoutMs, log, tls = null } = this.options;
    const session = new ZooKeeperSession({ url, timeoutMs: sessionTimeoutMs, log, tls });
    session.onConnection((isConnected) => {
      if (isConnected && this.isWatching) this.refresh.trigger();
    });
    void session.ended.then((error) => this.renew(error));
    return session;
  }

  private async renew(error: MeteError): Promise<void> {
    if (this.isClosed) return;
    this.options.log('warn', 'the ZooKeeper session has expired or failed', { reason: error.reason });
    // There is no known leader until the new session reports one.
    if (this.isWatching) this.notifier.notify(null);
    if (error.code !== 'SESSION_EXPIRED') await sleep(RETRY_DELAY_MS);
    if (!this.isClosed) this.session = this.open();
  }

  async close(): Promise<void> {
    this.isClosed = true;
    this.refresh.stop();
    await this.session.close();
  }

  // ——— Detector ———

  watch(listener: (leader: MasterInfo | null) => void): () => void {
    const unwatch = this.notifier.watch(listener);
    if (!this.isWatching) {
      this.isWatching = true;
      this.refresh.trigger();
    }
    return unwatch;
  }

  async candidates(): Promise<MasterInfo[]> {
    const { path } = this.options.url;
    const names = (await this.session.children(path)) ?? [];
    const masters: MasterInfo[] = [];
    for (const entry of names.flatMap((name) => masterEntryOf(name) ?? [])) {
      const found = await this.session.read(`${path}/${entry.name}`);
      if (found !== null) masters.push(parseMasterEntry(entry, found.data));
    }
    return masters;
  }

  private async detectLeader(): Promise<void> {
    const { session } = this;
    try {
      await this.readLeader(session);
    } catch (error) {
      // After a session expiry the connection of the next session triggers a refresh.
      if (session !== this.session || (error as MeteError).code === 'SESSION_EXPIRED') return;
      this.options.log('warn', 'cannot read the leader from ZooKeeper', { error: (error as Error).message });
      await sleep(RETRY_DELAY_MS);
      this.refresh.trigger();
    }
  }

  private async readLeader(session: ZooKeeperSession): Promise<void> {
    const { path } = this.options.url;
    const names = await session.children(path, this.refresh.trigger);
    if (names === null) {
      this.notifier.notify(null);
      // The path may have been created meanwhile.
      if ((await session.exists(path, this.refresh.trigger)) !== null) this.refresh.trigger();
      return;
    }
    const entry = leadingEntry(names);
    if (entry === null) return this.notifier.notify(null);
    const found = await session.read(`${path}/${entry.name}`);
    // The znode was removed meanwhile: read again.
    if (found !== null) this.notifyLeader(entry, found.data);
    else this.refresh.trigger();
  }

  private notifyLeader(entry: MasterEntry, data: Uint8Array): void {
    try {
      this.notifier.notify(parseMasterEntry(entry, data), entry.name);
    } catch (error) {
      this.options.log('error', 'the entry of the leader is unreadable', { error: (error as Error).message });
      this.notifier.notify(null);
    }
  }

  // ——— Contender ———

  async contend(info: MasterInfo): Promise<Candidacy> {
    for (;;) {
      const { session } = this;
      const beganMs = performance.now();
      try {
        const znode = await this.createZnode(session, info);
        this.options.log('info', 'joined the leader election', { znode });
        return createCandidacy(session, znode, beganMs);
      } catch (error) {
        if (this.isClosed || (error as MeteError).code === 'FORBIDDEN') throw error;
        if ((error as MeteError).code !== 'SESSION_EXPIRED') {
          this.options.log('warn', 'cannot join the leader election, retrying', { error: (error as Error).message });
        }
        await sleep(RETRY_DELAY_MS);
      }
    }
  }

  /** Creates the znode of this master and returns its path. */
  private async createZnode(session: ZooKeeperSession, info: MasterInfo): Promise<string> {
    const { path } = this.options.url;
    await session.ensurePath(path);
    // A znode whose response was lost belongs to this session too.
    const made = await ownZnode(session, path);
    if (made !== null) return made;
    const data = Buffer.from(printMasterEntry(info));
    return session.create(`${path}/${MASTER_ENTRY}`, data, { ephemeral: true, sequential: true });
  }
}

async function ownZnode(session: ZooKeeperSession, path: string): Promise<string | null> {
  for (const name of (await session.children(path)) ?? []) {
    if (masterEntryOf(name) === null) continue;
    const stat = await session.exists(`${path}/${name}`);
    if (stat?.owner?.equals(session.id!) === true) return `${path}/${name}`;
  }
  return null;
}

/** `beganMs` is a time before the znode was created. */
function createCandidacy(session: ZooKeeperSession, znode: string, beganMs: number): Candidacy {
  let confirmedMs = beganMs;
  let isOver = false;
  let timer: NodeJS.Timeout | undefined;
  let settle!: (why: string) => void;
  const lost = new Promise<string>((resolve) => (settle = resolve));
  const end = (why: string): void => {
    isOver = true;
    clearTimeout(timer);
    settle(why);
  };
  const confirm = async (): Promise<void> => {
    const sentMs = performance.now();
    let pauseMs = session.timeoutMs / 5;
    try {
      await session.transact([{ type: 'check', path: znode, version: -1 }]);
      // A queued request was sent later than this time, so the result is conservative.
      confirmedMs = sentMs;
    } catch (error) {
      const { code, message } = error as MeteError;
      if (code === 'NOT_FOUND') end(`its znode ${znode} was removed`);
      else if (code !== 'UNREACHABLE') end(message);
      // A silent server has used up most of the session. The next request waits for the new connection.
      pauseMs = 0;
    }
    if (!isOver) timer = startTimer(() => void confirm(), pauseMs);
  };
  const watch = (): void => {
    if (isOver) return;
    session.exists(znode, watch).then(
      (stat) => stat === null && end(`its znode ${znode} was removed`),
      (error: Error) => end(error.message),
    );
  };
  void session.ended.then((error) => end(error.message));
  watch();
  void confirm();
  return {
    lost,
    isCertain: () => !isOver && performance.now() - confirmedMs < session.timeoutMs,
    async withdraw() {
      end('candidacy withdrawn');
      await session.remove(znode, -1);
    },
  };
}

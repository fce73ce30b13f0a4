/** The link to the supervisor of a step on another node. It goes through the agent, and reconnects while the job runs. */
import { randomUUID } from 'node:crypto';
import { errorMessage, MeteError } from '../../base/errors.js';
import { atMost } from '../../base/wait.js';
import { accessOf } from '../cli/client-flags.js';
import type { CommandContext } from '../cli/context.js';
import { readerOf } from '../cli/tasks/agent-files.js';
import { openSession, type Session } from '../cli/tasks/agent-session.js';
import { findContainer, type TaskContainer } from '../cli/tasks/exec.js';
import { clusterFlags, attempts, connect, readJobs } from './cluster.js';
import { SlurmError } from './errors.js';
import { StepChannel } from './step-channel.js';
import type { Order, Report } from './step-messages.js';
import type { NodeLink } from './step-node.js';
import { HEARTBEAT_MS, SUPERVISE } from './step-supervisor.js';

/** An agent that srun has never reached may be restarting, but also behind a firewall. */
const FIRST_CONTACT_MS = 60_000;
/** Delay before srun prints that it waits for an agent. */
const NOTICE_AFTER_MS = 15_000;
/** How long srun waits for a supervisor to exit, and for the end of a session whose input has closed. */
const CLOSE_MS = 2_000;
/** The agent limits the records of input. */
const MAX_PIECE_BYTES = 2 ** 18;
const SIGNAL_BITS = 0x7f;

export interface RemoteNode {
  readonly host: string;
  readonly job: number;
  readonly container: TaskContainer;
}

function writeAll(session: Session, bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length; at += MAX_PIECE_BYTES) session.write(bytes.subarray(at, at + MAX_PIECE_BYTES));
}

export class RemoteLink implements NodeLink {
  private readonly name = `supervisor-${randomUUID()}`;
  private readonly channel: StepChannel<Report, Order>;
  private readonly closing = new AbortController();
  private readonly heartbeat = setInterval(() => void this.beat(), 2 * HEARTBEAT_MS).unref();
  private readonly stopped: Promise<void>;
  private container: TaskContainer;
  private session: Session | null = null;
  /** How often the supervisor has sent something. */
  private heard = 0;
  private heardAtBeat = 0;

  constructor(
    private readonly node: RemoteNode,
    private readonly context: CommandContext,
    receive: (report: Report) => void,
    private readonly fail: (error: Error) => void,
  ) {
    this.container = node.container;
    this.channel = new StepChannel(receive);
    this.stopped = this.stayConnected().catch((error: unknown) => this.giveUp(error));
  }

  send(order: Order): void {
    this.channel.send(order);
  }

  async close(isOrderly: boolean): Promise<void> {
    this.closing.abort();
    clearInterval(this.heartbeat);

    if (isOrderly) await atMost(CLOSE_MS, this.stopped);
    this.session?.close();
  }

  private giveUp(error: unknown): void {
    if (this.closing.signal.aborted) return;

    const reason = errorMessage(error).replace(/^[A-Z_]+: /, '');
    this.fail(
      new SlurmError(`${this.node.host}: ${this.heard > 0 ? 'its tasks are lost' : 'no task runs'}: ${reason}`),
    );
    void this.close(false);
  }

  /** Rejects if the tasks are lost, or the link is closed. */
  private async stayConnected(): Promise<void> {
    for (;;) await this.connectOnce();
  }

  /** Resolves at the end of a connection on which the supervisor has responded. */
  private async connectOnce(): Promise<void> {
    const { signal } = this.closing;
    const before = this.heard;
    let hasNoticed = false;

    for await (const waitedMs of attempts(signal)) {
      signal.throwIfAborted();
      const reason = await this.runSession().catch((error: unknown) => this.reasonIfTemporary(error));
      if (this.heard > before) return;
      if (this.heard === 0 && waitedMs > FIRST_CONTACT_MS) throw new Error(reason);

      if (!hasNoticed && waitedMs > NOTICE_AFTER_MS) {
        hasNoticed = true;
        this.context.err(`srun: waiting for the agent of ${this.node.host}: ${reason}`);
      }
      await this.askMaster();
    }
  }

  /** A restarted agent responds 503 while it recovers, and 403 until it has the ACLs of the cluster. */
  private reasonIfTemporary(error: unknown): string {
    if (!(error instanceof MeteError)) throw error;

    const isTemporary = ['UNAVAILABLE', 'NOT_AVAILABLE', ...(this.heard > 0 ? ['FORBIDDEN'] : [])].includes(error.code);
    if (!isTemporary) throw error;
    return error.reason;
  }

  /** Returns why the session has ended. */
  private async runSession(): Promise<string> {
    const { execPath, args } = this.context.self;
    const words = ['/bin/sh', '-c', SUPERVISE, 'srun', this.name, execPath, ...args];
    const before = this.heard;
    let complaint = '';

    const opening = openSession({
      agent: this.container.agent,
      reader: readerOf(
        this.container.agent,
        accessOf(clusterFlags(this.context), this.context),
        connect(this.context, 0, this.closing.signal),
      ),
      parent: this.container.parent,
      command: { shell: false, value: words[0]!, arguments: words, environment: { variables: [] } },
      size: null,
      onInputClosed: () => void setTimeout(() => session.close(), CLOSE_MS).unref(),
      onOutput: async (type, data) => {
        if (type === 'STDERR') return void (complaint += Buffer.from(data).toString());
        this.heard++;
        (await connected)(data);
      },
    });
    const connected = opening.then((opened) => this.channel.connect((bytes) => writeAll(opened, bytes)));
    const [session] = await Promise.all([opening, connected]);

    this.session = session;
    if (this.closing.signal.aborted) session.close();
    const status = await session.ended.finally(() => session.close());

    // An agent that stops kills its sessions.
    const isKilled = status === null || (status & SIGNAL_BITS) !== 0;
    if (isKilled || this.heard > before) return 'the connection was closed';
    throw new Error(complaint.trim() || 'the supervisor of the step has exited');
  }

  /** Rejects if the job has ended. A restarted agent may have another address. */
  private async askMaster(): Promise<void> {
    const request = connect(this.context, 0, this.closing.signal);

    // The step does not depend on the master.
    const [job] = await readJobs(request, { number: [this.node.job] }).catch(() => []);
    if (job !== undefined && job.ended !== null) throw new Error('the job has ended');
    this.container = await findContainer(request, this.container.task.id).catch(() => this.container);
  }

  /** A machine that has died closes no connection. Its successor resets it at the heartbeat. */
  private async beat(): Promise<void> {
    const isSilent = this.heard === this.heardAtBeat;
    this.heardAtBeat = this.heard;
    this.channel.acknowledge();

    if (isSilent) await this.askMaster().catch((error: unknown) => this.giveUp(error));
  }
}

/** How a play talks to its cluster: by the command line, and by the documented HTTP routes. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { type Access, OPERATOR, TEAM } from './access.js';
import type { Cluster, Machine } from './cluster.js';

export interface CommandResult {
  /** Null after a timeout. */
  readonly status: number | null;
  readonly stdout: string;
  /** The command with its status and output, for messages. */
  readonly summary: string;
}

interface RequestOptions {
  /** Default: the leader. */
  readonly to?: Machine;
  readonly method?: string;
  readonly body?: unknown;
  readonly password?: string;
}

export class Client {
  constructor(
    private readonly cluster: Cluster,
    private readonly access: Access,
    private readonly timeoutMs: number,
    private readonly log: (line: string) => void,
  ) {}

  mete(user: string, args: readonly string[], cwd?: string): Promise<CommandResult> {
    const { program, masters } = this.cluster;
    const env = {
      ...process.env,
      METE_MASTER: masters.map(({ address }) => address).join(),
      METE_CREDENTIAL: this.access.fileOf(user),
    };
    const options = { env, cwd, timeout: this.timeoutMs, killSignal: 'SIGKILL' } as const;

    return new Promise((resolve) => {
      const child = execFile(process.execPath, [program, ...args], options, (_error, stdout, stderr) => {
        const status = child.exitCode;
        const end = status === null ? 'does not end' : `exits with ${status}`;
        const summary = `${user}: mete ${args.join(' ')} ${end}\n${(stdout + stderr).slice(-1500)}`.trim();
        this.log(summary);
        resolve({ status, stdout, summary });
      });
      child.stdin!.end();
    });
  }

  async request(user: string, path: string, options: RequestOptions = {}): Promise<{ status: number; body: string }> {
    const { to = this.cluster.leader, method = 'GET', body, password = this.access.passwords.get(user) } = options;
    if (to === null) throw new Error('all masters are stopped');

    const sent = request(`http://${to.address}${path}`, {
      method,
      auth: `${user}:${password}`,
      headers: { 'content-type': 'application/json' },
      timeout: this.timeoutMs,
    });
    sent.on('timeout', () => sent.destroy(new Error(`${to.address} does not answer ${method} ${path}`)));
    sent.end(JSON.stringify(body));

    const [response] = await once(sent, 'response');
    return { status: response.statusCode, body: await text(response) };
  }

  /** The JSON of a route; null for status 404. */
  async read(user: string, path: string, options?: RequestOptions) {
    const { status, body } = await this.request(user, path, options);
    if (status === 404) return null;
    if (status !== 200) throw new Error(`${user} gets status ${status} for ${path}: ${body}`);

    return JSON.parse(body);
  }

  job(name: string) {
    return this.read(TEAM[0], `/jobs/${name}`);
  }

  /** What the leader says about an agent; undefined unless it is registered. */
  async agent({ address }: Machine) {
    const { slaves } = await this.read(OPERATOR, '/slaves');
    return slaves.find(({ pid }) => pid.endsWith(`@${address}`));
  }
}

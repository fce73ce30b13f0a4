/** The team's PostgreSQL, on a volume and as a task user, with a client that keeps writing to it. */
import { execFile } from 'node:child_process';
import { chmodSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { ROLE, TEAM } from './access.js';
import type { Machine } from './cluster.js';
import { MARK } from './model.js';
import { applying } from './project.js';
import { succeed, type World } from './world.js';

const POSTGRES = `${MARK}-postgres`;

const VERSIONS = '/usr/lib/postgresql';
const WRITE_PAUSE_MS = 500;

/** As the usual images do, it creates a database if it finds none. */
const COMMAND = `
  if [ ! -e data/pg/PG_VERSION ]; then
    echo "$METE_HOST" >> "$EMPTY_STARTS"
    "$PROGRAMS/initdb" --username app --auth trust --wal-segsize 1 data/pg || exit
    echo 'host all all samenet trust' >> data/pg/pg_hba.conf
  fi
  exec "$PROGRAMS/postgres" -D data/pg -h '*' -p "$PORT_SQL" -k '' -c shared_buffers=8MB`;

/** The folder with PostgreSQL's programs, where Debian puts it; undefined if there is none. */
export function postgresPrograms(): string | undefined {
  const folders = existsSync(VERSIONS) ? readdirSync(VERSIONS).map((version) => join(VERSIONS, version, 'bin')) : [];
  return folders.find((folder) => existsSync(join(folder, 'initdb')));
}

export class Postgres {
  private readonly programs = postgresPrograms()!;
  private readonly emptyStarts: string;
  private readonly confirmed: number[] = [];
  private address = { hostname: '', ports: { sql: 0 } };

  constructor(private readonly world: World) {
    this.emptyStarts = join(world.directory, 'empty-starts');
  }

  /** Returns its machine, once a write is confirmed. The client writes until the play ends. */
  async start(): Promise<Machine> {
    const { world } = this;
    writeFileSync(this.emptyStarts, '');
    chmodSync(this.emptyStarts, 0o666);

    const job = {
      name: POSTGRES,
      role: ROLE,
      restart: 'always',
      command: COMMAND,
      env: { PROGRAMS: this.programs, EMPTY_STARTS: this.emptyStarts },
      resources: { cpus: 1, mem: 256 },
      ports: ['sql'],
      volume: { path: 'data', size: '80MB' },
      health: { type: 'tcp', interval: '1secs', gracePeriod: '5mins' },
    };
    await succeed(world, TEAM[0], applying(world, [job]));
    await world.judge.eventually('progress', async () => {
      await this.query('create table if not exists orders (id integer primary key)');
      return null;
    });

    void this.keepWriting();
    await this.checkWrites();
    return world.cluster.agents.find(({ host }) => host === this.address.hostname)!;
  }

  checkNeverEmpty(): void {
    const hosts = readFileSync(this.emptyStarts, 'utf8').trim().split('\n');
    this.world.judge.check('volumes', hosts.length === 1, `PostgreSQL has started empty on ${hosts.join(', then ')}`);
  }

  /** It must confirm a new write, and have all that it has ever confirmed. */
  async checkWrites(): Promise<void> {
    const { judge, log } = this.world;
    const before = this.confirmed.length;

    await judge.eventually('progress', async () => {
      this.checkNeverEmpty();
      const confirmed = [...this.confirmed];
      if (confirmed.length === before) return 'PostgreSQL confirms no write';

      const stored = new Set((await this.query('select id from orders')).split('\n').map(Number));
      const lost = confirmed.filter((id) => !stored.has(id));
      judge.check('volumes', lost.length === 0, `PostgreSQL has lost the confirmed rows ${lost.join()}`);
      log(`PostgreSQL has all ${confirmed.length} confirmed rows`);
      return null;
    });
  }

  private async keepWriting(): Promise<never> {
    for (let id = 1; ; id++) {
      try {
        await this.query(`insert into orders values (${id})`);
        this.confirmed.push(id);
      } catch {
        // An unconfirmed row may be stored or not.
      }
      await sleep(WRITE_PAUSE_MS);
    }
  }

  /** The client keeps its address until that fails, and then looks the service up. */
  private async query(sql: string): Promise<string> {
    const { hostname, ports } = this.address;
    const target = `host=${hostname} port=${ports.sql} user=app dbname=postgres connect_timeout=5`;

    try {
      if (hostname === '') throw new Error('PostgreSQL is not listed');
      return (await promisify(execFile)(join(this.programs, 'psql'), ['-XAtc', sql, target], { timeout: 15_000 }))
        .stdout;
    } catch (error) {
      const { instances } = await this.world.client.read(TEAM[0], `/services/${POSTGRES}`);
      this.address = instances[0] ?? this.address;
      throw error;
    }
  }
}

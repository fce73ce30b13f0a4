/**
 * The machines of docs/operate/production.md and high-availability.md, on which their commands run as they are written.
 * Each has its own address, processes, /etc and /var/lib. Only `systemctl` and `scp` are imitated.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../../scripts/lib/process.mjs';
import { sectionOf } from '../e2e/page.js';
import { missing } from '../platform/ha/server-process.js';
import { waitFor } from '../wait.js';
import { type Host, NO_NETWORK, openNetwork } from './network.js';
import { type Answer, openTerminal, type Terminal } from './terminal.js';

export const ONE_MASTER = 'operate/production.md';
export const STANDBYS = 'operate/high-availability.md';

export const MASTERS = ['m1', 'm2', 'm3'];
export const AGENTS = ['a1', 'a2'];
export const OPERATOR = 'your machine';

const NEEDED = [
  '/lib/systemd/system/etcd.service',
  '/lib/systemd/system/prometheus.service',
  '/usr/bin/busybox',
  '/usr/bin/curl',
  '/usr/bin/openssl',
];
const lacking = NEEDED.find((path) => !existsSync(path));

/** The reason for `skip`; false if this machine has all that the page needs. */
export const NO_PRODUCTION = NO_NETWORK || (lacking !== undefined && missing(`there is no ${lacking}`));

/** A block of commands, and where its first line says to run it. */
export interface Step {
  readonly machines: readonly string[];
  readonly commands: string;
}

export function stepsOf(page: string, heading: string): Step[] {
  const blocks = sectionOf(page, heading).matchAll(/^```sh\n# On ([^\n]*)\n(.*?)^```$/gms);
  return [...blocks].map(([, where, commands]) => ({ machines: where!.split(/, | and /), commands: commands! }));
}

export interface Production {
  /** Runs commands that must succeed, and returns their output. */
  run(machine: string, commands: string): Promise<string>;
  /** Runs a step on each of its machines. */
  follow(step: Step): Promise<void>;
  /** Repeats commands that only read, until they succeed and their output matches. */
  await(machine: string, commands: string, wanted: RegExp): Promise<void>;
  host(machine: string): Host;
  /** Gives a machine another address, boot id and name. Its disks stay. */
  move(machine: string, address: string, name?: string): Promise<void>;
  /** The end of the logs of all services. */
  logs(): Promise<string>;
  close(): Promise<void>;
}

/** Gives a machine its disks. The clone, Node and npm are mounted, because other users may not reach where they are. */
function mountsOf(directory: string, host: Host): string {
  const own = join(directory, host.address);
  const npm = execFileSync('sh', ['-c', 'command -v npm'], { encoding: 'utf8' }).trim();
  return `
    cp -a /etc ${own}/etc && mount --bind ${own}/etc /etc
    mkdir -p ${own}/opt/clone && mount --bind '${ROOT}' ${own}/opt/clone && ln -s clone ${own}/opt/mete
    mkdir ${own}/opt/npm && mount --bind "$(dirname "$(realpath '${npm}')")/.." ${own}/opt/npm
    touch ${own}/opt/node && mount --bind '${process.execPath}' ${own}/opt/node
    mount --rbind ${own}/opt /opt
    mount -t tmpfs -o mode=755 mete-bin /usr/local/bin && ln -s /opt/node /usr/local/bin/node
    mount -t tmpfs mete-mnt /mnt && mkdir /mnt/mete && mount --bind ${directory}/shared /mnt/mete
    install -d -o etcd /var/lib/etcd
    install -d -o prometheus /var/lib/prometheus`;
}

function writeProgram(path: string, text: string): void {
  writeFileSync(path, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
}

/** `nodeOptions` apply to all programs of the masters and agents. */
export async function openProduction(nodeOptions = ''): Promise<Production> {
  const network = openNetwork('10.77.0');
  const directory = mkdtempSync(join(tmpdir(), 'mete-production-'));
  chmodSync(directory, 0o755);
  mkdirSync(join(directory, 'shared'));
  const machines = new Map<string, { readonly host: Host; readonly terminal: Terminal }>();

  const attempt = (machine: string, commands: string) =>
    machines.get(machine)!.terminal.run(`(set -e\n${commands}\n) 2>&1 < /dev/null`);

  const production: Production = {
    async run(machine, commands) {
      const { code, output } = await attempt(machine, commands);
      assert.equal(code, 0, `on ${machine}: ${commands}\n${output}`);
      return output.trim();
    },

    async follow({ machines: where, commands }) {
      for (const machine of where) await production.run(machine, commands);
    },

    async await(machine, commands, wanted) {
      let last: Answer | undefined;
      const matches = async (): Promise<boolean> => {
        last = await attempt(machine, commands);
        return last.code === 0 && wanted.test(last.output);
      };
      await waitFor(commands, matches, () => last);
    },

    host: (machine) => machines.get(machine)!.host,

    async move(machine, address, name = machine) {
      const { host, terminal } = machines.get(machine)!;
      symlinkSync(host.address, join(directory, address));
      machines.delete(machine);
      machines.set(name, { host: { ...host, address }, terminal });

      await production.run(
        name,
        `device=$(ip -o address show to ${host.address} | cut -d ' ' -f 2)
        ip address del ${host.address}/24 dev $device && ip address add ${address}/24 dev $device
        cat /proc/sys/kernel/random/uuid > /var/lib/boot_id
        mount --bind /var/lib/boot_id /proc/sys/kernel/random/boot_id`,
      );
    },

    async logs() {
      const ends = [...machines.keys()].map(async (machine) => {
        const { output } = await attempt(machine, 'tail -v -n 15 /var/lib/units/*.log');
        return `${machine}:\n${output}`;
      });
      return (await Promise.all(ends)).join('\n');
    },

    async close() {
      await Promise.all([...machines.values()].map(({ terminal }) => terminal.close()));
      network.close();
      rmSync(directory, { recursive: true, force: true });
    },
  };

  try {
    for (const machine of [...MASTERS, ...AGENTS, OPERATOR]) {
      const host = network.host(machine.replace(' ', '-'));
      const home = join(directory, host.address);
      const terminal = await openTerminal(host, home);
      machines.set(machine, { host, terminal });
      if (machine !== OPERATOR) await terminal.run(`export NODE_OPTIONS='${nodeOptions}'`);

      copyFileSync(join(ROOT, 'test/faults/systemctl.sh'), join(home, 'bin/systemctl'));
      writeProgram(join(home, 'bin/scp'), `exec cp $(echo "$@" | sed -E 's|([0-9.]+):|${directory}/\\1|g')`);
      writeProgram(join(home, 'bin/mete'), 'exec /opt/node /opt/mete/dist/bin/mete.js "$@"');
      writeProgram(join(home, 'bin/npm'), 'exec /opt/node /opt/npm/bin/npm-cli.js "$@"');
      await production.run(machine, mountsOf(directory, host));
    }
  } catch (error) {
    await production.close();
    throw error;
  }
  return production;
}

/** A service of two instances that serve `hello`. Its large file needs the store. */
export const START_SITE = `mkdir -p site && echo hello > site/index.html && head -c 1M /dev/urandom > site/logo.png
  mete run --role ads --name site --count 2 --restart always --cpus 0.5 --port http \\
    --file site -- sh -c 'exec busybox httpd -f -p $PORT_HTTP -h site'
  mete wait site`;

export const awaitSite = (production: Production): Promise<void> =>
  production.await(OPERATOR, 'mete jobs', /^site\tRUNNING\t2\/2 running\tads\t/m);

export const awaitAgents = (production: Production, machine = OPERATOR): Promise<void> =>
  production.await(machine, 'mete agents | grep -cw active', /^2$/m);

/** Waits until Prometheus scrapes this many of the targets that match. */
export const awaitTargets = (production: Production, count: number, instances = '.+'): Promise<void> =>
  production.await(
    OPERATOR,
    `promtool query instant http://localhost:9090 'count(up{instance=~"${instances}"} == 1)'`,
    new RegExp(`=> ${count} @`),
  );

/** The process ids of the service's instances, for each agent. */
export const instancesOf = (production: Production): Promise<string[]> =>
  Promise.all(AGENTS.map((agent) => production.run(agent, 'pgrep -x busybox || true')));

/** Sets up the cluster with standby masters. Alice runs a service, which the load balancer sees, and Bob does not. */
export async function startCluster(production: Production): Promise<void> {
  const [masters, agents, context] = stepsOf(STANDBYS, 'Start');
  for (const step of [...stepsOf(STANDBYS, 'Certificates and settings'), masters!, agents!])
    await production.follow(step);

  await production.await(OPERATOR, context!.commands, /(?=[^]*\tleading\t.*\tin force)([^]*\tstandby\t.*\tsame){2}/);
  const setContext = context!.commands.replace('mete masters', '');
  for (const user of ['alice', 'bob', 'lb']) await production.run(OPERATOR, setContext.replaceAll('ops', user));
  await awaitAgents(production);

  await production.run(OPERATOR, `export METE_CONTEXT=alice\n${START_SITE}`);
  assert.match(
    await production.run(OPERATOR, 'mete services --context lb --format nginx'),
    /upstream site\.http\.mete/,
  );
  assert.doesNotMatch(await production.run(OPERATOR, 'mete jobs --context bob'), /site/);
}

/** The commands that set up Prometheus, with the files of `mete certs` instead of a token. */
export function prometheusCommands(): string[] {
  const { commands } = stepsOf(ONE_MASTER, 'Monitoring')[0]!;
  const lines = commands.replace('reader/mete/certificates/*', 'mete-certs/prometheus').trim().split('\n');
  return lines.filter((line) => !line.includes('mete join'));
}

/** As `startCluster`, and Prometheus scrapes the cluster. */
export async function setUp(production: Production): Promise<void> {
  await startCluster(production);
  await production.run(OPERATOR, prometheusCommands().join('\n'));
  await awaitTargets(production, 5);
}

/** Adds a master by the steps for m4. `edit` adapts their commands. */
export async function addMaster(production: Production, machine: string, edit = (text: string) => text): Promise<void> {
  const [issue, add] = stepsOf(STANDBYS, "Replace a master's machine");
  await production.run(OPERATOR, edit(issue!.commands));
  await production.run('m1', edit(add!.commands));
  await production.run(machine, stepsOf(STANDBYS, 'Start')[0]!.commands);
}

/** A master loses its disk. */
export async function lose(production: Production, master: string): Promise<void> {
  await production.run(master, 'systemctl stop etcd; systemctl stop mete-master; userdel mete');
  await production.run(master, 'rm -rf /var/lib/etcd/mete /var/lib/mete-master /etc/mete');
}

/** The command for an HTTP request with the certificate of a folder. */
export function curlWith(folder: string): string {
  return `curl -sSL --http1.1 -m 20 --cacert ${folder}/ca.crt --cert ${folder}/tls.crt --key ${folder}/tls.key`;
}

export const curlAs = (user: string): string => curlWith(`mete-certs/${user}`);

/** The master that leads, among these. */
export function leaderOf(production: Production, masters: readonly string[] = MASTERS): Promise<string> {
  return waitFor('a leader', async () => {
    for (const master of masters) {
      const url = `https://${production.host(master).address}:5050/metrics`;
      const metrics = await production.run(OPERATOR, `${curlAs('ops')} ${url} || true`);
      if (/^mete_master_leading 1$/m.test(metrics)) return master;
    }
    return false;
  });
}

/**
 * The machines of docs/operate/production.md, on which its commands run as they are written. Each has its own address,
 * processes, /etc and /var/lib. Only `systemctl` and `scp` are imitated.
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
import { stripVTControlCharacters } from 'node:util';
import { ROOT } from '../../scripts/lib/process.mjs';
import { sectionOf } from '../e2e/page.js';
import { missing } from '../platform/ha/server-process.js';
import { waitFor } from '../wait.js';
import { type Host, NO_NETWORK, openNetwork } from './network.js';
import { openTerminal, type Terminal } from './terminal.js';

export const MASTERS = ['m1', 'm2', 'm3'];
export const AGENTS = ['a1', 'a2'];
export const OPERATOR = 'your machine';

const NEEDED = [
  '/lib/systemd/system/etcd.service',
  '/lib/systemd/system/prometheus.service',
  '/usr/bin/busybox',
  '/usr/bin/curl',
  '/usr/bin/openssl',
  '/usr/bin/script',
];
const lacking = NEEDED.find((path) => !existsSync(path));

/** The reason for `skip`; false if this machine has all that the page needs. */
export const NO_PRODUCTION = NO_NETWORK || (lacking !== undefined && missing(`there is no ${lacking}`));

/** A block of commands, where its first line says to run it, and the block of output that follows it. */
interface Step {
  readonly machines: readonly string[];
  readonly commands: string;
  readonly shown: string | undefined;
}

export function stepsOf(heading: string): Step[] {
  const blocks = sectionOf('operate/production.md', heading).matchAll(
    /^```sh\n# On ([^\n]*)\n(.*?)^```\n(?:\n```\n(.*?)^```$)?/gms,
  );
  return [...blocks].map(([, where, commands, shown]) => ({
    machines: where!.split(/, | and /),
    commands: commands!,
    shown,
  }));
}

/** Whether the output is as the page shows it. `…` stands for any text, and the width of columns may differ. */
export function isAsShown(output: string, shown: string): boolean {
  const plain = (text: string): string => text.replace(/\s+/g, ' ').trim();
  const parts = plain(shown).split(/ ?… ?/);
  const pattern = parts.map((part) => part.replace(/[^\w ]/g, '\\$&')).join('.*');
  return new RegExp(`^${pattern}$`).test(plain(output));
}

export interface Production {
  /** Runs commands that must succeed, and returns their output. */
  run(machine: string, commands: string): Promise<string>;
  /** Runs a step, and compares its output with the page. */
  follow(step: Step): Promise<void>;
  /** Repeats a step that only reads, until its output is as on the page. */
  await(step: Step): Promise<void>;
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

  /** As in a terminal, where lists are tables. */
  const attemptStep = async (machine: string, { commands }: Step) => {
    const path = join(directory, 'step.sh');
    writeFileSync(path, commands);
    const { code, output } = await attempt(machine, `NO_COLOR=1 script -qec 'sh -e ${path}' /dev/null`);
    // A progress line is overwritten after a carriage return.
    return { code, output: stripVTControlCharacters(output.replaceAll('\r\n', '\n').replace(/^[^\n]*\r/gm, '')) };
  };

  const production: Production = {
    async run(machine, commands) {
      const { code, output } = await attempt(machine, commands);
      assert.equal(code, 0, `on ${machine}: ${commands}\n${output}`);
      return output.trim();
    },

    async follow(step) {
      for (const machine of step.machines) {
        if (step.shown === undefined) {
          await production.run(machine, step.commands);
          continue;
        }

        const { code, output } = await attemptStep(machine, step);
        assert.ok(code === 0 && isAsShown(output, step.shown), `${step.commands}\nexits with ${code}:\n${output}`);
      }
    },

    async await(step) {
      let output = '';
      const isShown = async (): Promise<boolean> => {
        ({ output } = await attemptStep(step.machines[0]!, step));
        return isAsShown(output, step.shown!);
      };
      await waitFor(step.commands, isShown, () => output);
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

/** Follows the page up to a cluster that runs a service. */
export async function startCluster(production: Production): Promise<void> {
  for (const step of [...stepsOf('Certificates and settings'), ...stepsOf('Start')]) await production.follow(step);

  const [contexts, agents, service] = stepsOf('Use it');
  await production.follow(contexts!);
  await production.await(agents!);
  await production.follow(service!);
}

/** The same, and Prometheus scrapes the cluster. */
export async function setUp(production: Production): Promise<void> {
  await startCluster(production);

  const [prometheus, targets] = stepsOf('Monitoring');
  await production.follow(prometheus!);
  await production.await(targets!);
}

/** Adds a master by the steps for m4. `edit` adapts their commands. */
export async function addMaster(production: Production, machine: string, edit = (text: string) => text): Promise<void> {
  const [issue, add] = stepsOf("Replace a master's machine");
  await production.run(OPERATOR, edit(issue!.commands));
  await production.run('m1', edit(add!.commands));
  await production.run(machine, stepsOf('Start')[0]!.commands);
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

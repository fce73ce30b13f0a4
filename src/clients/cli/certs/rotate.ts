/**
 * `mete certs rotate`: replaces the authority in three stages. The files of each stage work with those of the stage
 * before, so they can be copied in any order while the cluster runs. A stage can be repeated, as after an interruption.
 */
import { randomBytes, X509Certificate } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { rejectValue } from '../../../platform/settings/setting.js';
import { oneOf } from '../../../platform/settings/value-types.js';
import { type Certificate, commonName, createAuthority, issueCertificate } from '../../../platform/tls/certificates.js';
import type { CommandContext } from '../context.js';
import { wrapWords } from '../table.js';
import { AUTHORITY_KEY, firstCertificate, readAuthority, rotationIn, writeRotation, writeTrust } from './authority.js';
import { DAY_MS, DAYS } from './certs.js';
import { FILES } from './configuration.js';
import { membersIn } from './etcd.js';
import { certificatesIn, hostsIn, issuedIn, purposeIn, revocationsIn, writeIssued } from './issued.js';
import { writeFile } from './write-file.js';

export interface RotateFlags {
  readonly dir: string;
  readonly days: string;
}

const STAGES = ['trust', 'issue', 'finish'] as const;
type Stage = (typeof STAGES)[number];

/** The lifetime of a certificate that the end of the former authority had cut short. */
const RENEWED_DAYS = 365;

/** The new authority alone: certutil and keytool import only the first certificate of a file. */
const NEW_AUTHORITY = 'new-ca.crt';

const WIDTH = 80;

function commandOf(stage: Stage, dir: string): string {
  return `mete certs rotate ${stage}${dir === 'mete-certs' ? '' : ` --dir ${dir}`}`;
}

function outOfOrder(stage: Stage, due: Stage, dir: string): never {
  return rejectValue('stage', stage, `the next stage is ${due}`, `run ${commandOf(due, dir)}`);
}

function daysLeft({ validTo }: X509Certificate): number {
  return (Date.parse(validTo) - Date.now()) / DAY_MS;
}

/** Browsers and revocation lists find an authority by its name, so the new one needs another. */
function successorOf({ cert }: Certificate, days: number): Certificate {
  const name = commonName(new X509Certificate(cert)).replace(/ [\da-f]{8}$/, '');
  return createAuthority({ name: `${name} ${randomBytes(4).toString('hex')}`, days });
}

/** The certificates in the directory that still need a successor, with its lifetime. Revoked and expired ones get none. */
function outdatedIn(dir: string, former: Certificate): { name: string; certificate: X509Certificate; days: number }[] {
  const authority = new X509Certificate(former.cert);
  const revoked = new Set(revocationsIn(dir).map(({ serialNumber }) => serialNumber));

  return [...certificatesIn(dir)].flatMap(([name, certificate]) => {
    if (!certificate.checkIssued(authority) || revoked.has(certificate.serialNumber)) return [];

    const endsWithAuthority = daysLeft(certificate) > daysLeft(authority) - 1;
    const days = Math.max(daysLeft(certificate), endsWithAuthority ? RENEWED_DAYS : 0);
    return days > 0 ? [{ name, certificate, days }] : [];
  });
}

function trustSteps(dir: string): string[] {
  const ca = join(dir, FILES.ca);
  const members = membersIn(dir).map(({ name }) => name);
  const common = `- copy ${ca} to all machines and users; masters and agents reload it`;
  if (members.length === 0) {
    return [
      common,
      `- if etcd or ZooKeeper trust this authority, give them the certificates of ${ca}, and restart them one at a time`,
    ];
  }

  return [
    common,
    `- copy ${join(dir, 'NAME', FILES.etcdAuthority)} to ${members.join(', ')}`,
    '- restart etcd on one of them at a time, and wait until it is healthy',
  ];
}

function trustBoth({ dir, days }: RotateFlags): string[] {
  const { running, retired } = rotationIn(dir);
  if (running?.stage === 'issue') outOfOrder('trust', 'finish', dir);

  const { cert, key } = readAuthority(dir);
  const former = { cert: firstCertificate(cert), key };
  const next = running?.next ?? successorOf(former, DAYS.read(days, '--days'));
  if (running === undefined) writeRotation(dir, { retired, running: { stage: 'trust', former, next } });
  writeTrust(dir);
  writeFile(join(dir, NEW_AUTHORITY), next.cert);

  return [
    'stage 1 of 3: the old and the new authority are trusted',
    ...trustSteps(dir),
    '- restart programs that have read ca.crt',
    `- import ${join(dir, NEW_AUTHORITY)} into browsers and Java's trust stores, beside the old authority`,
    `when that is done: ${commandOf('issue', dir)}`,
  ];
}

function issueAgain({ dir }: RotateFlags): string[] {
  const { running = outOfOrder('issue', 'trust', dir), retired } = rotationIn(dir);
  const { former, next } = running;
  const authority = new X509Certificate(next.cert);
  writeRotation(dir, { retired, running: { ...running, stage: 'issue' } });
  writeFile(join(dir, AUTHORITY_KEY), next.key, true);
  writeTrust(dir);

  const issued = issuedIn(dir, certificatesIn(dir));
  const successors = outdatedIn(dir, former).map(({ name, certificate, days }) => {
    const purpose = purposeIn(certificate);
    const subject = { name, hosts: hostsIn(certificate), purposes: purpose === null ? [] : [purpose] };
    const made = issueCertificate(next, { ...subject, days: Math.min(days, daysLeft(authority)) });
    issued.push([name, new X509Certificate(made.cert).serialNumber, purpose]);
    return { name, ...made };
  });
  writeIssued(dir, issued);
  for (const { name, key, cert } of successors) {
    writeFile(join(dir, name, FILES.key), key, true);
    writeFile(join(dir, name, FILES.cert), cert);
  }

  const renewed = [...certificatesIn(dir)].flatMap(([name, one]) => (one.checkIssued(authority) ? [name] : []));
  const others = [...new Set(issued.map(([name]) => name))].filter((name) => !renewed.includes(name));
  return [
    'stage 2 of 3: the new authority has issued the certificates',
    `- copy ${join(dir, 'NAME', 'tls.*')} to ${renewed.join(', ')}`,
    '- masters, agents and etcd need no restart',
    ...(others.length === 0
      ? []
      : [`- not renewed, because revoked, expired or without a folder: ${others.join(', ')}`]),
    `when that is done: ${commandOf('finish', dir)}`,
  ];
}

function dropFormer({ dir }: RotateFlags): string[] {
  const { running, retired } = rotationIn(dir);
  if (running === undefined && retired.length === 0) outOfOrder('finish', 'trust', dir);

  if (running !== undefined) {
    if (running.stage === 'trust' || outdatedIn(dir, running.former).length > 0) outOfOrder('finish', 'issue', dir);
    writeRotation(dir, { retired: [...retired, running.former.cert] });
  }
  writeTrust(dir);
  rmSync(join(dir, NEW_AUTHORITY), { force: true });

  return [
    'stage 3 of 3: only the new authority is trusted',
    ...trustSteps(dir),
    "- remove the old authority from browsers and Java's trust stores",
  ];
}

/** Each returns what the operator must do next. */
const PERFORM: Record<Stage, (flags: RotateFlags) => string[]> = {
  trust: trustBoth,
  issue: issueAgain,
  finish: dropFormer,
};

export function rotateAuthority(stage: string, flags: RotateFlags, { out }: CommandContext): void {
  const perform = PERFORM[oneOf(STAGES).read(stage, 'stage')];
  for (const line of perform(flags)) out(wrapWords(line, WIDTH, '  '));
}

/** `mete certs`: certificates for TLS, and the configuration that uses them. */
import type { Command } from 'commander';
import type { CommandContext } from '../context.js';
import type { InitFlags, IssueFlags } from './certs.js';
import type { HashFlags, PasswordFlags } from './passwords.js';
import type { RotateFlags } from './rotate.js';

const DIRECTORY = ['--dir <path>', 'directory of the authority', 'mete-certs'] as const;

export function addCertsCommands(program: Command, context: CommandContext): void {
  const group = program
    .command('certs')
    .summary('make certificates for TLS')
    .description('make a certificate authority for a cluster, and certificates for its machines and users');
  group
    .command('init')
    .description('make the certificate authority of a cluster, and a password for the web UI')
    .option(...DIRECTORY)
    .option('--name <text>', 'name of the authority', 'mete')
    .option('--days <n>', 'lifetime in days', '3650')
    .action(async (flags: InitFlags) => {
      (await import('./certs.js')).initAuthority(flags, context);
    });
  group
    .command('issue')
    .description('make certificates: NAME=HOST for a machine, NAME for a user; the name is the principal in ACLs')
    .argument('<name[=host,…]...>')
    .option(...DIRECTORY)
    .option('--days <n>', 'lifetime in days', '365')
    .option(
      '--for <master|agent|user>',
      'what the certificates are good for; default: the first machine for the master, others for agents',
    )
    .option('--etcd', 'the machines are all masters, and each runs etcd: also write its settings, and their addresses')
    .option(
      '--set <name=value>',
      'a further setting in master.json of masters, or agent.json of agents; repeatable',
      (text: string, former: string[] = []) => [...former, text],
    )
    .option('--renew', 'replace existing certificates; without =HOST they keep their host names')
    .action(async (names: string[], flags: IssueFlags) => {
      (await import('./certs.js')).issueCertificates(names, flags, context);
    });
  group
    .command('revoke')
    .description('revoke certificates: update the revocation list in each ca.crt, which you then copy to all machines')
    .argument('<name...>')
    .option(...DIRECTORY)
    .action(async (names: string[], flags: { readonly dir: string }) => {
      (await import('./certs.js')).revokeCertificates(names, flags, context);
    });
  group
    .command('rotate')
    .description('replace the authority of a running cluster in three stages; each says what to copy and restart')
    .argument('<stage>', 'trust, then issue, then finish')
    .option(...DIRECTORY)
    .option('--days <n>', 'lifetime of the new authority in days', '3650')
    .action(async (stage: string, flags: RotateFlags) => {
      (await import('./rotate.js')).rotateAuthority(stage, flags, context);
    });
  addPasswordCommands(group, context);
}

function addPasswordCommands(group: Command, context: CommandContext): void {
  group
    .command('password')
    .description('change the password of a principal, or add one, in the directory and in the files for masters')
    .argument('[principal]', 'for the web UI and for clients without a certificate', 'admin')
    .option(...DIRECTORY)
    .option('--secret-file <path>', 'file with the new password; default: a random one')
    .option('--remove', 'remove the principal with its password')
    .action(async (principal: string, flags: PasswordFlags) => {
      (await import('./passwords.js')).changePassword(principal, flags, context);
    });
  group
    .command('hash')
    .description('print an entry for --credentials with the hash of a password, which masters and agents can check')
    .argument('<principal>')
    .option('--secret-file <path>', 'file with the password; default: standard input')
    .action(async (principal: string, flags: HashFlags) => {
      await (await import('./passwords.js')).printHash(principal, flags, context);
    });
}

/**
 * The variables that programs expect from a login, cron(8) or a service of systemd. Without HOME, git, npm and others
 * fail; without LANG, Java and others print question marks in place of letters.
 */
import { userInfo } from 'node:os';
import type { User } from './users.js';

/** Those of the machine, which the agent got from its own service. */
const INHERITED = ['LANG', 'TZ'] as const;

type Account = Pick<User, 'name' | 'home'>;

/** Kept, since a lookup reads /etc/passwd or asks a directory service. */
let own: Account | undefined;

function ownAccount(): Account {
  try {
    const { username, homedir } = userInfo();
    return { name: username, home: homedir };
  } catch {
    return { name: '', home: '/' }; // the uid has no account
  }
}

/** The variables for a process of a user outside of images; null: of the current user. */
export function loginVariables(user: Account | null): Record<string, string> {
  const { name, home } = user ?? (own ??= ownAccount());
  const variables: Record<string, string> = name === '' ? {} : { USER: name, LOGNAME: name };
  // That of users in a directory service is not known; programs then look it up.
  if (home !== '/') variables['HOME'] = home;
  for (const inherited of INHERITED) {
    const value = process.env[inherited];
    if (value !== undefined) variables[inherited] = value;
  }
  return variables;
}

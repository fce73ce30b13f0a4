/** sacctmgr and sshare list the accounts of a user. mete has no such list, since ACLs decide who may use a role. */
import type { SlurmCommand } from './command.js';
import { refused } from './errors.js';

const EMPTY = 'the list is empty';

export const accounts: SlurmCommand = {
  usage: '[OPTION…] [list user|account|association …]',
  options: {
    noheader: { short: 'n', help: 'omit the header' },
    all: { short: 'a', ignored: EMPTY },
    associations: { short: 's', ignored: EMPTY },
    format: { short: 'o', value: 'FIELDS', ignored: EMPTY },
    parsable: { short: 'p', ignored: EMPTY },
    parsable2: { short: 'P', ignored: EMPTY },
    users: { short: 'u', value: 'USERS', ignored: EMPTY },
    Users: { short: 'U', ignored: EMPTY },
  },
  run({ options, operands: [verb = 'list', entity = 'user'] }, { out }) {
    const request = `${verb} ${entity}`;
    if (!/^(?:list|show) (?:user|acc|assoc)/i.test(request)) {
      throw refused('request', request, 'accounts are roles; see mete roles, mete quota and mete weight');
    }

    if (!options.has('noheader')) out('Account');
    return Promise.resolve(0);
  },
};

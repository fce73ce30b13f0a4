/** The rules that a master enforces: those of its ACL file, or else those of members (authorizer/members.ts). */
import { type Acls, aclsOfMembers } from '../authorizer/acls.js';
import { MeteError } from '../base/errors.js';
import { rejectValue } from '../platform/settings/setting.js';
import type { MasterConfiguration } from './settings/master-settings.js';

type RuleSettings = Pick<MasterConfiguration, 'acls' | 'insecure' | 'operators' | 'readers'>;

/** Undefined: everything is allowed. */
export function aclsOf({ acls, insecure, operators = [], readers = [] }: RuleSettings): Acls | undefined {
  if (acls !== undefined || (insecure && operators.length + readers.length === 0)) return acls;
  return aclsOfMembers({ operators, readers });
}

/**
 * Throws MeteError INVALID_ARGUMENT if the flags for members cannot apply, or if all principals would silently become
 * users. `hasOwnAuthority`: clients can authenticate with certificates that the master has not issued.
 */
export function checkMembers(
  config: RuleSettings & Pick<MasterConfiguration, 'credentials'>,
  hasOwnAuthority: boolean,
  warn: (text: string) => void,
): void {
  const { acls, insecure, credentials, operators = [], readers = [] } = config;
  if (acls !== undefined) {
    if (readers.length > 0) {
      rejectValue('--readers', readers.join(), 'it does not apply with --acls', 'give them rules in the ACL file');
    }
    // `mete certs` writes this setting, so it must not keep a master from starting once ACLs are added.
    if (operators.length > 0) warn('ignoring --operators: with --acls, only the ACL file names operators');
    return;
  }

  if (insecure || operators.length > 0 || (credentials === undefined && !hasOwnAuthority)) return;
  throw new MeteError('INVALID_ARGUMENT', {
    field: '--operators',
    value: undefined,
    reason: 'the master authenticates principals, but has neither operators nor ACLs',
    hint:
      'name those that may do everything, and agents with passwords, as in --operators admin,ops; all others then ' +
      'have only their own work. With --insecure, every principal may do everything',
  });
}

/** The user of a job that a command submits. */
import { invalid } from '../../base/errors.js';
import { ownUser } from '../../base/own-user.js';
import type { MasterClient } from './master-client.js';

interface UserResponse {
  readonly user?: string;
  readonly confined?: boolean;
}

/**
 * The named user. Else the login; or root, for which agents take the principal's task user, if the ACLs permit only
 * that. Throws MeteError INVALID_ARGUMENT, and the errors of the client.
 */
export async function defaultUser(request: MasterClient, named?: string): Promise<string> {
  const login = named ?? ownUser();
  // A job stores root as the default, so the master cannot refuse it as it does other names.
  if (named === undefined ? login === 'root' : named !== 'root') return login;

  const { user = login, confined } = (await request(
    `/permissions/user?login=${encodeURIComponent(login)}`,
  )) as UserResponse;
  if (named === undefined || confined !== true) return user;
  throw invalid('--user', named, 'only operators may run tasks as user root', 'omit it to run as your task user');
}

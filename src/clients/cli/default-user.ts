/** The user of jobs whose client names none. */
import { ownUser } from '../../base/own-user.js';
import type { MasterClient } from './master-client.js';

/**
 * The login; or root, for which agents take the principal's task user, if the ACLs permit only that. Throws
 * the errors of the client.
 */
export async function defaultUser(request: MasterClient): Promise<string> {
  const login = ownUser();
  if (login === 'root') return login;

  const response = await request(`/permissions/user?login=${encodeURIComponent(login)}`);
  return (response as { readonly user?: string }).user ?? login;
}

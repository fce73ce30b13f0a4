/** The user of jobs whose client names none. */
import { ownUser } from '../../base/own-user.js';
import { type MasterClient, unlessNotFound } from './master-client.js';

/**
 * The login; or root, for which agents take the principal's task user, if the ACLs permit only that. Masters before 0.3.0
 * do not have the endpoint. Throws the errors of the client.
 */
export async function defaultUser(request: MasterClient): Promise<string> {
  const login = ownUser();
  if (login === 'root') return login;

  const response = await unlessNotFound(request(`/permissions/user?login=${encodeURIComponent(login)}`));
  return (response as { readonly user?: string } | null)?.user ?? login;
}

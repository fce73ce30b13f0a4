/**
 * The service account under which the master on an agent's machine runs. Only root can start a process under such an
 * account, so the agent accepts the one that it finds at its first connection. It stores that fact, and never obeys
 * another service that takes the port later.
 */
import { join } from 'node:path';
import { orElse } from '../base/or-else.js';
import { replaceFile } from '../base/replace-file.js';
import { readIfPresent } from '../platform/system/files.js';

/** Linux gives smaller uids to services. */
const FIRST_PERSON = 1000;
const NONE = 'none';

export class MasterAccount {
  private readonly path: string;
  private known: string | null;
  private found = NONE;

  constructor(workDir: string) {
    this.path = join(workDir, 'master-account');
    this.known = readIfPresent(this.path);
  }

  /** For a listener that belongs neither to the agent's account nor to root. */
  readonly accepts = (uid: number): boolean => {
    if (uid >= FIRST_PERSON || (this.known ?? String(uid)) !== String(uid)) return false;
    this.found = String(uid);
    return true;
  };

  /** The agent has connected. On a full disk it must still run, and stores the account after its next start. */
  keep(): void {
    if (this.known !== null) return;
    this.known = this.found;
    orElse(() => replaceFile(this.path, this.found, { survives: 'power-failure', mode: 0o600 }), undefined);
  }
}

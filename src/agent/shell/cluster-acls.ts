/**
 * The ACLs of the cluster on an agent. The master sends them with each registration. They are stored in a file, so that
 * they also apply while the master is away and after a restart of the agent. ACLs of the agent's own can only forbid
 * more.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Members } from '../../authorizer/members.js';
import { isObject } from '../../base/fields.js';
import { replaceFile } from '../../base/replace-file.js';
import { type Acls, aclsOfMembers, readAcls } from '../../authorizer/acls.js';
import { ACTIONS } from '../../authorizer/actions.js';
import { type Authorizer, bothApprove, createAuthorizer } from '../../authorizer/authorizer.js';
import { readNames } from '../../authorizer/teams.js';
import type { LogFunction } from '../../base/core.js';
import { readIfPresent } from '../../platform/system/files.js';

const EVERYTHING: Acls = { permissive: true, lists: {} };
const NOTHING: Acls = { permissive: false, lists: {} };
const ONLY_LOCAL_OPERATORS = aclsOfMembers({ operators: [], readers: [] });

export interface ClusterAclsOptions {
  /** Where the file is. */
  readonly directory: string;
  /** The authorizer of `--acls`. */
  readonly own?: Authorizer | null | undefined;
  /** Forbids everything until a master has said whether there are ACLs. The agent's own or stored ACLs replace that. */
  readonly awaitsMaster?: boolean;
  /** Until a master or the stored ACLs say otherwise, each principal is a user. Absent: each may do everything. */
  readonly isClosed?: boolean | undefined;
  readonly log: LogFunction;
}

/** Reads ACLs of a master. A newer one may have lists for actions that this agent does not know, and cannot do. */
function readSent(text: string): Acls {
  const known = new Set<string>(['permissive', ...Object.values(ACTIONS).map(({ list }) => list)]);
  const json: unknown = JSON.parse(text);
  if (isObject(json) && isObject(json['members'])) {
    const { operators, readers } = json['members'];
    return aclsOfMembers({ operators: readNames(operators, 'operators'), readers: readNames(readers, 'readers') });
  }
  return readAcls(isObject(json) ? Object.fromEntries(Object.entries(json).filter(([key]) => known.has(key))) : json);
}

export class ClusterAcls implements Authorizer {
  private readonly path: string;
  private text: string | null;
  private current: Authorizer;
  private hasHeardMaster = false;

  constructor(private readonly options: ClusterAclsOptions) {
    this.path = join(options.directory, 'acls.json');
    this.text = readIfPresent(this.path);
    const isAwaited = options.awaitsMaster === true && this.text === null && (options.own ?? null) === null;
    this.current = isAwaited ? createAuthorizer(NOTHING) : this.authorizerOf(this.text);
    if (isAwaited) options.log('info', 'requests that ACLs cover are denied until the agent has registered');
  }

  readonly approves: Authorizer['approves'] = (...request) => this.current.approves(...request);

  get members(): Members | undefined {
    return this.current.members;
  }

  get parts(): readonly Authorizer[] | undefined {
    return this.current.parts;
  }

  /** Applies and stores the ACLs of the master; null: it has none. */
  use(text: string | null): void {
    if (text === this.text && this.hasHeardMaster) return;
    this.hasHeardMaster = true;
    const isStored = text === this.text;
    const {
      path,
      options: { log },
    } = this;
    this.text = text;
    this.current = this.authorizerOf(text);
    const rules = this.members === undefined ? 'the ACLs' : 'the operators and readers';
    log('info', text === null ? 'the cluster has no ACLs' : `using ${rules} of the cluster`);
    if (isStored) return;

    try {
      if (text === null) return rmSync(path, { force: true });
      replaceFile(path, text, { survives: 'power-failure', mode: 0o600 });
    } catch (error) {
      log(
        'error',
        'cannot store the ACLs of the cluster; after a restart the agent uses the former ones until it is \
registered',
        { path, error: (error as Error).message },
      );
    }
  }

  private authorizerOf(text: string | null): Authorizer {
    const { own = null, isClosed = false } = this.options;
    const usual = isClosed && !this.hasHeardMaster ? ONLY_LOCAL_OPERATORS : EVERYTHING;
    const ofCluster = createAuthorizer(text === null ? usual : this.read(text));
    return own === null ? ofCluster : bothApprove(ofCluster, own);
  }

  /** ACLs that cannot be read forbid everything. */
  private read(text: string): Acls {
    try {
      return readSent(text);
    } catch (error) {
      this.options.log('error', 'cannot read the ACLs of the cluster; all clients are rejected', {
        error: (error as Error).message,
      });
      return NOTHING;
    }
  }
}

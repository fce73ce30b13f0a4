/** Converts errors of ZooKeeper to MeteError. */
import { type ErrorCode, MeteError } from '../../base/errors.js';
import zookeeper from './zookeeper-package.js';

const { Exception } = zookeeper;

/** The ZooKeeper error code of an error from the library. */
export function zookeeperCode(error: unknown): number {
  const { getCode } = error as { getCode?: () => number };
  return typeof getCode === 'function' ? getCode.call(error) : Exception.SYSTEM_ERROR;
}

/** Returns null for an error with this code; rethrows others. */
export function ignoreCode(error: unknown, code: ErrorCode): null {
  if (error instanceof MeteError && error.code === code) return null;
  throw error;
}

const LOST = 'check whether the write took effect, then retry';

/** ZooKeeper codes (`KeeperException.Code`) with our code, reason and hint. */
const CODES: ReadonlyMap<number, readonly [code: ErrorCode, reason: string, hint: string]> = new Map([
  [Exception.NO_NODE, ['NOT_FOUND', 'no such znode', 'create it, or its parents']],
  [Exception.NODE_EXISTS, ['ALREADY_EXISTS', 'the znode exists', 'use another name']],
  [Exception.BAD_VERSION, ['WRONG_VERSION', 'its version has changed', 'read it again']],
  [Exception.NOT_EMPTY, ['ALREADY_EXISTS', 'it has children', 'remove them first']],
  [Exception.NO_AUTH, ['FORBIDDEN', 'its ACL does not permit this', 'check user and password in the URL']],
  [Exception.CONNECTION_LOSS, ['UNREACHABLE', 'connection lost; the request may have taken effect', LOST]],
  [Exception.OPERATION_TIMEOUT, ['UNREACHABLE', 'the request timed out (OPERATIONTIMEOUT)', LOST]],
  [-118, ['UNREACHABLE', 'the session has moved to another server (SESSIONMOVED)', 'retry']],
  [-122, ['UNREACHABLE', 'the request timed out (REQUESTTIMEOUT)', LOST]],
  [-125, ['LIMIT_EXCEEDED', 'a quota of ZooKeeper is exceeded (QUOTAEXCEEDED)', 'raise it: `setquota` in zkCli.sh']],
  [-127, ['UNREACHABLE', 'the servers are overloaded (THROTTLEDOP)', 'retry']],
]);

/** Names of other server error codes. */
const NAMES: ReadonlyMap<number, string> = new Map([
  [-1, 'SYSTEMERROR'],
  [-2, 'RUNTIMEINCONSISTENCY'],
  [-3, 'DATAINCONSISTENCY'],
  [-5, 'MARSHALLINGERROR'],
  [-6, 'UNIMPLEMENTED'],
  [-8, 'BADARGUMENTS'],
  [-12, 'UNKNOWNSESSION'],
  [-13, 'NEWCONFIGNOQUORUM'],
  [-14, 'RECONFIGINPROGRESS'],
  [-100, 'APIERROR'],
  [-108, 'NOCHILDRENFOREPHEMERALS'],
  [-112, 'SESSIONEXPIRED'],
  [-113, 'INVALIDCALLBACK'],
  [-114, 'INVALIDACL'],
  [-115, 'AUTHFAILED'],
  [-119, 'NOTREADONLY'],
  [-120, 'EPHEMERALONLOCALSESSION'],
  [-121, 'NOWATCHER'],
  [-123, 'RECONFIGDISABLED'],
  [-124, 'SESSIONCLOSEDREQUIRESASLAUTH'],
]);

/** The error for a failed operation on a path. */
export function zookeeperError(what: string, path: string, codeOfError: number): MeteError {
  const name = NAMES.get(codeOfError);
  const unknown = name === undefined ? `error ${codeOfError}` : `error ${name} (${codeOfError})`;
  const [code, reason, hint] = CODES.get(codeOfError) ?? ['UNAVAILABLE', unknown, 'see the log of the servers'];
  return new MeteError(code, { field: `ZooKeeper cannot ${what}`, value: path, reason, hint });
}

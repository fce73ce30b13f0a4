/** Errors for ports that cannot be opened, with address and hint. */
import { MeteError } from '../../base/errors.js';
import { hostPort } from './transport.js';

/** Converts the error of `listen` of node:net. */
export function listenError(host: string, port: number, error: NodeJS.ErrnoException): MeteError {
  const address = hostPort(host, port);
  if (error.code === 'EADDRINUSE') {
    return new MeteError('ADDRESS_IN_USE', {
      field: 'address',
      value: address,
      reason: 'the port is in use by another process',
      hint: 'stop that process, or use another port (0: any free port)',
      cause: error,
    });
  }
  const isForbidden = error.code === 'EACCES';
  return new MeteError('ADDRESS_UNUSABLE', {
    field: 'address',
    value: address,
    reason: isForbidden ? 'permission denied for this port' : `cannot listen on it (${error.message})`,
    hint: isForbidden ? 'use port 1024 or higher' : 'use an address of this machine, or 0.0.0.0 for all',
    cause: error,
  });
}

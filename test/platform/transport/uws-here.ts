/** Whether uWebSockets.js works on this machine. It has no binary for Node versions after 22. */
import { MeteError } from '../../../src/base/errors.js';
import { chooseTransport } from '../../../src/platform/transport/choose-transport.js';

const NEWEST_NODE = 22;

/** Why uWebSockets.js does not load; false if it does. In CI it must load on every Node version that it supports. */
export async function whyNoUws(): Promise<string | false> {
  try {
    await chooseTransport('uws');
    return false;
  } catch (error) {
    const isSupported = Number.parseInt(process.versions.node, 10) <= NEWEST_NODE;
    if (!(error instanceof MeteError) || (isSupported && (process.env['CI'] ?? '') !== '')) throw error;
    return error.message;
  }
}

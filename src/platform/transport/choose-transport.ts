/**
 * Selects the transport for WebSocket and HTTP: uWebSockets.js if it has a binary for this version of Node, otherwise
 * `ws` with node:http. They behave the same and differ only in speed.
 */
import { errorMessage, invalid, MeteError } from '../../base/errors.js';
import type { Connector, Transport, TransportLoad } from './transport.js';

/** 'auto': uws if it can be loaded, otherwise ws. */
export type TransportChoice = 'auto' | 'uws' | 'ws';

const CHOICES: readonly string[] = ['auto', 'uws', 'ws'] satisfies TransportChoice[];

export interface ChosenTransport {
  readonly transport: Transport;
  /** Why uws could not be loaded; empty if it is used or was not requested. */
  readonly reasons: readonly string[];
}

let loaded: Promise<TransportLoad> | null = null;

function loadOnce(): Promise<TransportLoad> {
  loaded ??= import('./uws-transport.js').then(
    ({ loadUws }) => loadUws(),
    (error: unknown) => ({ reasons: [errorMessage(error)] }),
  );
  return loaded;
}

/** Loads `ws` with the first connection: it would take a tenth of the time of importing the library. */
const connect: Connector['connect'] = async (options) => (await import('./ws-connect.js')).connect(options);

/**
 * The transport of a client, which never listens. Both transports connect with `ws`, so no server is loaded unless uws
 * is requested by name. Throws like `chooseTransport`.
 */
export async function chooseConnector(wanted?: TransportChoice): Promise<Connector> {
  const isAutomatic = (wanted ?? (process.env['METE_TRANSPORT'] || 'auto')) === 'auto';
  return isAutomatic ? { connect } : (await chooseTransport(wanted)).transport;
}

/**
 * Selects a transport. Default: the environment variable METE_TRANSPORT, then 'auto'. Throws MeteError:
 * INVALID_ARGUMENT for an unknown name, TRANSPORT_UNAVAILABLE if 'uws' cannot be loaded.
 */
export async function chooseTransport(
  wanted?: TransportChoice,
  environment: Readonly<Record<string, string | undefined>> = process.env,
  load: () => Promise<TransportLoad> = loadOnce,
): Promise<ChosenTransport> {
  const choice = wanted ?? (environment['METE_TRANSPORT'] || 'auto');
  if (!CHOICES.includes(choice)) {
    const hint = "use 'auto', 'uws' or 'ws'";
    throw invalid(wanted === undefined ? 'METE_TRANSPORT' : 'transport', choice, 'unknown transport', hint);
  }
  const found = choice === 'ws' ? null : await load();
  if (found !== null && 'transport' in found) return { transport: found.transport, reasons: [] };
  if (choice !== 'uws') {
    const { wsTransport } = await import('./ws-transport.js');
    return { transport: wsTransport, reasons: found?.reasons ?? [] };
  }
  throw new MeteError('TRANSPORT_UNAVAILABLE', {
    field: 'transport',
    value: choice,
    reason: `uWebSockets.js could not be loaded (${found?.reasons.join('; ') ?? ''})`,
    hint: "use a Node version that it has a binary for, or 'ws'",
  });
}

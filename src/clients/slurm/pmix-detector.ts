/**
 * Finds tasks whose MPI library speaks only PMIx, as Open MPI does. Without a PMIx server, each of them would run as
 * rank 0 of 1. So tasks get the address of a listener, to which such a library connects in MPI_Init. The listener never
 * responds: the task waits until srun ends the step.
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';

/** The first message of a client is shorter, and has its namespace. */
const MAX_GREETING_BYTES = 4096;

/** MPICH 5 refuses to start if it finds variables of both PMI and PMIx, unless this one selects the protocol. */
export const PREFER_PMI = { MPIR_CVAR_PMI_VERSION: '1' };

export class PmixDetector {
  /** By the namespace of a task. It is a secret, since all users of the machine can connect. */
  private readonly watchers = new Map<string, () => void>();
  private port: Promise<number> | undefined;

  /** Returns the variables for a task. */
  async watch(rank: number, onClient: () => void): Promise<Record<string, string>> {
    const namespace = randomUUID();
    this.watchers.set(namespace, onClient);
    this.port ??= this.listen();

    // Clients since PMIx 2.1 read the first of these addresses.
    const uri = `srun.0;tcp4://127.0.0.1:${await this.port}`;
    return { PMIX_NAMESPACE: namespace, PMIX_RANK: String(rank), PMIX_SERVER_URI21: uri, PMIX_SERVER_URI2: uri };
  }

  private async listen(): Promise<number> {
    const server = createServer((socket) => this.inspect(socket)).unref();
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return (server.address() as AddressInfo).port;
  }

  private inspect(socket: Socket): void {
    let greeting = '';
    socket.unref().on('error', () => undefined);

    socket.setEncoding('latin1').on('data', (text: string) => {
      greeting += text;
      if (greeting.length > MAX_GREETING_BYTES) return void socket.destroy();
      for (const [namespace, onClient] of this.watchers) if (greeting.includes(namespace)) onClient();
    });
  }
}

/**
 * The PMI server of a step, versions 1.1 and 2.0. Through it the tasks of an MPI program learn their rank, and exchange
 * their addresses: it has a key-value store and a barrier.
 */
import { printValue } from '../../base/errors.js';
import { createPmiReader, PmiError, type PmiMessage, printPmi } from './pmi-wire.js';

/** What clients are told, and size their buffers by. The server itself takes longer ones. */
const MAXES = { kvsname_max: 256, keylen_max: 64, vallen_max: 1024 };
const FAILED = -1;

export interface PmiOptions {
  /** Of the key-value store. */
  readonly name: string;
  /** By rank, the position of its node in the step. */
  readonly nodes: readonly number[];
  readonly send: (rank: number, bytes: Uint8Array) => void;
  /** The program cannot go on. `status`: the one that it has asked for. */
  readonly abort: (reason: string, status?: number) => void;
}

type Fields = Readonly<Record<string, string | number>>;

interface Request {
  readonly rank: number;
  readonly message: PmiMessage;
  readonly key: string;
  readonly value: string;
  /** The service of a request about names. */
  readonly service: string;
}

/** By request, the response of version 1. That of version 2 is the request's name with `-response`. */
const RESPONSES: ReadonlyMap<string, string> = new Map([
  ['init', 'response_to_init'],
  ['get_maxes', 'maxes'],
  ['get_appnum', 'appnum'],
  ['get_universe_size', 'universe_size'],
  ['get_my_kvsname', 'my_kvsname'],
  ['put', 'put_result'],
  ['get', 'get_result'],
  ['barrier_in', 'barrier_out'],
  ['publish_name', 'publish_result'],
  ['unpublish_name', 'unpublish_result'],
  ['lookup_name', 'lookup_result'],
  ['finalize', 'finalize_ack'],
]);

/**
 * The nodes of the ranks, as blocks of (first node, nodes, ranks on each). Null if that is too long for a value; MPICH
 * then compares the host names of the ranks.
 */
export function processMapping(nodes: readonly number[]): string | null {
  const runs: { node: number; ranks: number }[] = [];
  for (const node of nodes) {
    const last = runs.at(-1);
    if (last?.node === node) last.ranks++;
    else runs.push({ node, ranks: 1 });
  }

  const blocks: [first: number, count: number, ranks: number][] = [];
  for (const { node, ranks } of runs) {
    const last = blocks.at(-1);
    if (last?.[2] === ranks && last[0] + last[1] === node) last[1]++;
    else blocks.push([node, 1, ranks]);
  }

  // Clients repeat the blocks until all ranks have a node.
  const texts = blocks.map((block) => `(${block.join(',')})`);
  const mapping = `(vector,${(new Set(texts).size === 1 ? texts.slice(0, 1) : texts).join(',')})`;
  return mapping.length < MAXES.vallen_max ? mapping : null;
}

export class PmiServer {
  private readonly readers = new Map<number, ReturnType<typeof createPmiReader>>();
  private readonly store = new Map<string, string>();
  /** By node and key. */
  private readonly nodeAttributes = new Map<string, string>();
  private readonly ports = new Map<string, string>();
  private readonly inBarrier = new Map<number, Request>();
  private readonly awaitingAttribute = new Set<Request>();
  /** The ranks between `MPI_Init` and `MPI_Finalize`. */
  private readonly initialized = new Set<number>();
  private firstEnded: number | undefined;

  constructor(private readonly options: PmiOptions) {
    const mapping = processMapping(options.nodes);
    if (mapping !== null) this.store.set('PMI_process_mapping', mapping);
    this.store.set('universeSize', String(options.nodes.length));
  }

  /** The variables of a task, except its descriptor. */
  variablesOf(rank: number): Record<string, string> {
    const { name, nodes } = this.options;
    return { PMI_RANK: String(rank), PMI_SIZE: String(nodes.length), PMI_JOBID: name };
  }

  receive(rank: number, bytes: Uint8Array): void {
    const read = this.readers.get(rank) ?? createPmiReader();
    this.readers.set(rank, read);

    try {
      for (const message of read(bytes)) {
        const field = (name: string): string => message.fields.get(name) ?? '';
        const service = field(message.version === 1 ? 'service' : 'name');
        this.handle({ rank, message, key: field('key'), value: field('value'), service });
      }
    } catch (error) {
      if (!(error instanceof PmiError)) throw error;
      this.readers.delete(rank);
      this.options.abort(`task ${rank}: PMI: ${error.message}; start the program with mpirun`);
    }
  }

  /** Ranks exchange messages without this server, so it must assume that others wait for one that has not finalized. */
  taskEnded(rank: number, status: number): void {
    this.firstEnded ??= rank;

    const isMissed = this.initialized.delete(rank) && this.initialized.size > 0;
    if (isMissed) this.options.abort(`task ${rank} has ended without MPI_Finalize, so the step is killed`, status || 1);
    else this.checkWaiting();
  }

  private handle(request: Request): void {
    const { message, key, value, service, rank } = request;
    const { name, nodes } = this.options;

    switch (message.command) {
      case 'init':
        return this.initialize(request);
      case 'fullinit': {
        const version = { 'pmi-version': 2, 'pmi-subversion': 0, debugged: 'FALSE', pmiverbose: 'FALSE' };
        return this.respond(request, { ...version, rank, size: nodes.length, appnum: 0 });
      }
      case 'get_maxes':
        return this.respond(request, MAXES);
      case 'get_appnum':
        return this.respond(request, { appnum: 0 });
      case 'get_universe_size':
        return this.respond(request, { size: nodes.length });
      case 'get_my_kvsname':
        return this.respond(request, { kvsname: name });
      case 'job-getid':
        return this.respond(request, { jobid: name });
      case 'put':
      case 'kvs-put':
        this.store.set(key, value);
        return this.respond(request);
      case 'get':
      case 'kvs-get':
      case 'info-getjobattr':
        return this.respondValue(request, this.store.get(key));
      case 'barrier_in':
      case 'kvs-fence':
        this.inBarrier.set(rank, request);
        return this.checkBarrier();
      case 'info-putnodeattr':
        this.nodeAttributes.set(`${nodes[rank]} ${key}`, value);
        this.respond(request);
        for (const waiting of [...this.awaitingAttribute]) this.getNodeAttribute(waiting);
        return;
      case 'info-getnodeattr':
        return this.getNodeAttribute(request);
      case 'publish_name':
      case 'name-publish':
        if (this.ports.has(service)) return this.refuse(request, 'name_is_in_use');
        this.ports.set(service, message.fields.get('port') ?? '');
        return this.respond(request);
      case 'unpublish_name':
      case 'name-unpublish':
        return this.ports.delete(service) ? this.respond(request) : this.refuse(request, 'name_not_found');
      case 'lookup_name':
      case 'name-lookup': {
        const port = this.ports.get(service);
        if (port === undefined) return this.refuse(request, 'name_not_found');
        // MPICH reads `port`, and Slurm's library of version 2 reads `value`.
        return this.respond(request, message.version === 1 ? { port } : { port, value: port, found: 'TRUE' });
      }
      case 'finalize':
        this.initialized.delete(rank);
        return this.respond(request);
      case 'abort':
        return this.abort(request);
      default:
        throw new PmiError(`srun does not support ${printValue(message.command)}`);
    }
  }

  private initialize(request: Request): void {
    const version = request.message.fields.get('pmi_version') ?? '';
    if (version !== '1' && version !== '2') throw new PmiError(`srun does not support version ${printValue(version)}`);

    this.initialized.add(request.rank);
    this.respond(request, { pmi_version: version, pmi_subversion: version === '1' ? 1 : 0 });
  }

  private abort({ rank, message: { fields } }: Request): void {
    // An exit status has eight bits, and a step that is aborted has failed.
    const status = Number(fields.get('exitcode')) & 0xff || 1;
    this.options.abort(`task ${rank} has aborted the MPI program`, status);
  }

  private getNodeAttribute(request: Request): void {
    const value = this.nodeAttributes.get(`${this.options.nodes[request.rank]} ${request.key}`);
    const waits = request.message.fields.get('wait')?.toUpperCase() === 'TRUE';
    if (value === undefined && waits) {
      this.awaitingAttribute.add(request);
      return this.checkWaiting();
    }

    this.awaitingAttribute.delete(request);
    this.respondValue(request, value);
  }

  private checkBarrier(): void {
    if (this.inBarrier.size < this.options.nodes.length) return this.checkWaiting();

    const requests = [...this.inBarrier.values()];
    this.inBarrier.clear();
    for (const request of requests) this.respond(request);
  }

  private checkWaiting(): void {
    if (this.firstEnded === undefined || this.inBarrier.size + this.awaitingAttribute.size === 0) return;

    const hint = 'if the tasks are not one MPI program, use --mpi=none';
    this.options.abort(`task ${this.firstEnded} has ended, and other tasks wait for it in MPI; ${hint}`);
  }

  private respondValue(request: Request, value: string | undefined): void {
    const isFirstVersion = request.message.version === 1;
    if (value !== undefined) this.respond(request, isFirstVersion ? { value } : { found: 'TRUE', value });
    else if (isFirstVersion) this.refuse(request, 'key_not_found');
    else this.respond(request, { found: 'FALSE' });
  }

  private refuse(request: Request, reason: string): void {
    this.respond(request, { rc: FAILED, [request.message.version === 1 ? 'msg' : 'errmsg']: reason });
  }

  private respond({ rank, message: { version, command, fields } }: Request, values: Fields = {}): void {
    // A client with threads finds the caller by this field.
    const thread = fields.has('thrid') ? { thrid: fields.get('thrid')! } : {};
    const pairs = Object.entries({ ...thread, rc: 0, ...values }).map(([key, value]) => [key, String(value)] as const);
    const response = (version === 1 ? RESPONSES.get(command) : undefined) ?? `${command}-response`;

    this.options.send(rank, printPmi({ version, command: response, fields: new Map(pairs) }));
  }
}

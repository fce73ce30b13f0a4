/** `mete services`: lists the healthy instances of services, or keeps the configuration of a load balancer right. */
import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { createBackoff } from '../../../../base/backoff.js';
import { counted } from '../../../../base/counted.js';
import { invalid, MeteError } from '../../../../base/errors.js';
import { ownValue } from '../../../../base/fields.js';
import { hostPort } from '../../../../base/host-port.js';
import { startTimer } from '../../../../base/long-timer.js';
import { checkOutputs, writeOutput } from '../../../../platform/storage/output-file.js';
import { clientOf, type ShowFlags } from '../../client-flags.js';
import { type CommandContext, ExitCode } from '../../context.js';
import { cancellable } from '../../interrupts.js';
import { CancelledError } from '../../report-error.js';
import { printableCell, printTable, type TerminalSize } from '../../table.js';
import { type Balancer, balancerConfiguration, portNamesOf } from './balancer-formats.js';
import { createResolver, readServices, type Services, watchServices } from './service-watch.js';

export interface ServicesFlags extends ShowFlags {
  readonly output?: string;
  readonly format?: Balancer;
  readonly out?: string;
  readonly watch?: boolean;
  readonly exec?: string;
}

/** The packages of nginx include the files of this directory. */
const NGINX_FILE = '/etc/nginx/conf.d/mete.conf';
const EXEC_TIMEOUT_MS = 60_000;

/** The file to write; undefined: standard output. Throws MeteError INVALID_ARGUMENT. */
function fileOf({ json, output, format, out, exec }: ServicesFlags): string | undefined {
  if (format !== undefined && (json === true || output !== undefined)) {
    throw invalid('--format', format, '--json or --output is given, too', 'use only one of these flags');
  }
  const file = out ?? (exec !== undefined && format === 'nginx' ? NGINX_FILE : undefined);
  if (file === undefined && exec !== undefined) {
    throw invalid('--out', file, '--exec needs a file that its command can read', 'add --out FILE');
  }
  checkOutputs({ '--out': file });
  return file;
}

function tableOf(services: Services, terminal: TerminalSize): string {
  const rows = services.flatMap((service) =>
    portNamesOf(service).flatMap((port) => {
      const found = service.instances.flatMap(({ index, hostname, ports }) => {
        const number = ownValue(ports, port);
        return number === undefined ? [] : [[service.name, port, String(index), hostPort(hostname, number)]];
      });
      return found.length > 0 ? found : [[service.name, port, '', terminal.isTerminal ? 'no healthy instance' : '']];
    }),
  );
  return printTable(['NAME', 'PORT', 'INDEX', 'ADDRESS'], rows, terminal);
}

/** `failure`: why the text lacks some instances; null if it has all. */
type Render = (services: Services) => Promise<readonly [text: string, failure: string | null]>;

function rendererOf(name: string | undefined, flags: ServicesFlags, context: CommandContext): Render {
  const { json, format, watch, out } = flags;
  const resolve = createResolver();
  const warned = new Set<string>();
  const warn = (text: string): void => {
    if (!warned.has(text)) context.err(`mete: ${printableCell(text)}`);
    warned.add(text);
  };
  return async (services) => {
    if (format !== undefined) {
      const addresses = await resolve(services);
      const missing = services.flatMap(({ instances }) => instances).find(({ hostname }) => !addresses.has(hostname));
      const failure = missing && `cannot resolve ${printableCell(missing.hostname)}; instances there are left out`;
      return [balancerConfiguration(format, services, addresses, warn), failure ?? null];
    }
    const response = name === undefined ? { services } : services[0];
    if (json === true) return [JSON.stringify(response, null, watch === true ? 0 : 2), null];
    if (services.every(({ ports }) => ports.length === 0)) {
      warn(`${name === undefined ? 'no service has ports' : `${name} has no ports`}; mete run --port http gives one`);
    }
    return [tableOf(services, out === undefined ? context.terminal : { ...context.terminal, isTerminal: false }), null];
  };
}

/** Returns why the command has failed; null if it has succeeded. */
async function failureOf(command: string, signal: AbortSignal): Promise<string | null> {
  const child = spawn(command, { shell: true, stdio: ['ignore', 'inherit', 'inherit'], signal });
  const timer = setTimeout(() => child.kill('SIGKILL'), EXEC_TIMEOUT_MS);
  try {
    const [code, name] = (await once(child, 'exit')) as [number | null, string | null];
    if (code === 0) return null;
    if (child.killed) return `it has not ended within ${EXEC_TIMEOUT_MS / 1000} s`;
    return code === null ? `it was killed by ${name}` : `it has exited with status ${code}`;
  } catch (error) {
    signal.throwIfAborted();
    return (error as Error).message;
  } finally {
    clearTimeout(timer);
  }
}

/** Prints or writes a list unless it is the former one. Returns why that has failed; null if it has not. */
type Publish = (services: Services) => Promise<string | null>;

function publisherOf(render: Render, flags: ServicesFlags, context: CommandContext, signal: AbortSignal): Publish {
  const { out: file, exec, watch, json } = flags;
  let published: string | null = null;
  return async (services) => {
    const [text, incomplete] = await render(services);
    if (text === published) return incomplete;
    if (file === undefined) context.out(published === null || json === true ? text : `\n${text}`);
    else {
      published = null;
      writeOutput('--out', file, [text, '\n']);
      const failure = exec === undefined ? null : await failureOf(exec, signal);
      if (failure !== null) return `--exec has failed: ${failure}`;
      const count = services.reduce((sum, { instances }) => sum + instances.length, 0);
      if (watch === true) context.err(`mete: wrote ${file}: ${counted(count, 'healthy instance')}`);
    }
    published = text;
    return incomplete;
  };
}

/** Publishes the latest list: those that arrive meanwhile are skipped. A failure is retried. Ends with the signal. */
function keepPublishing(
  publish: Publish,
  say: (text: string) => void,
  signal: AbortSignal,
): { readonly offer: (services: Services) => void; readonly ended: Promise<never> } {
  const changes = new EventEmitter();
  const backoff = createBackoff(1_000, 30_000);
  let latest = null as Services | null;
  const run = async (): Promise<never> => {
    for (let done: Services | null = null; ;) {
      while (latest === null || latest === done) await once(changes, 'change', { signal });
      done = latest;
      const failure = await publish(done).catch((error: unknown) => {
        if (error instanceof MeteError) return error.reason;
        throw error;
      });
      if (failure === null) backoff.reset();
      else {
        const delayMs = backoff.next();
        say(`${failure}; retrying in ${delayMs / 1000} s`);
        const timer = startTimer(() => changes.emit('change'), delayMs);
        if (latest === done) await once(changes, 'change', { signal }).finally(() => clearTimeout(timer));
        clearTimeout(timer);
        done = null;
      }
    }
  };
  const offer = (services: Services): void => {
    latest = services;
    changes.emit('change');
  };
  return { offer, ended: run() };
}

/** Returns the exit code. A watch that a signal ends has succeeded, as other daemons do. */
export function showServices(name: string | undefined, given: ServicesFlags, context: CommandContext): Promise<number> {
  const out = fileOf(given);
  const flags = out === undefined ? given : { ...given, out };
  const say = (text: string): void => context.err(`mete: ${text}`);
  return cancellable(async (cancel) => {
    const { signal } = cancel;
    const request = clientOf(flags, context, '--master', signal);
    const publish = publisherOf(rendererOf(name, flags, context), flags, context, signal);
    if (flags.watch !== true) {
      const failure = await publish(await readServices(request, name));
      if (failure !== null) say(failure);
      return failure === null ? ExitCode.OK : ExitCode.FAILED;
    }
    const { offer, ended } = keepPublishing(publish, say, signal);
    try {
      await Promise.all([watchServices(request, { name, onList: offer, say, signal }), ended]);
    } catch (error) {
      if (!(signal.reason instanceof CancelledError)) throw error;
    } finally {
      cancel.abort();
    }
    return ExitCode.OK;
  });
}

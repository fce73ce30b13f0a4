/**
 * `POST /input?framework_id=F&executor_id=E&position=N`: passes the body on to the standard input of a command. The
 * response, when the command can take more, has the position after the data, so that a client can repeat a request.
 * `last=true`: no data follows.
 */
import { mayViewPart } from '../../authorizer/viewing.js';
import { REFUSED, type Access } from '../../platform/http/access.js';
import { readBody } from '../../platform/http/body.js';
import { respondJson, respondText } from '../../platform/http/responses.js';
import type { Route } from '../../platform/http/router.js';
import type { ExecutorId, FrameworkId } from '../../protocol/schema/schema.js';
import type { AgentState } from '../core/state.js';
import type { InputPart } from '../executor/protocol/messages.js';
import { userOf } from './visible-state.js';

export interface InputOptions {
  readonly state: AgentState;
  readonly access: Access;
  /** Resolves to the position after the part; null: the command has ended, or has no input. */
  readonly take: (containerId: string, part: InputPart) => Promise<number | null>;
}

const MAX_BYTES = 2 ** 20;

export function inputRoute({ state, access, take }: InputOptions): Route {
  return {
    method: 'POST',
    path: '/input',
    async handle(exchange) {
      const subject = access.authenticate(exchange, 'readwrite');
      if (subject === REFUSED) return;
      const query = new URLSearchParams(exchange.request.query);
      const framework = state.frameworks.get(query.get('framework_id') as FrameworkId);
      const executor = framework?.executors.get(query.get('executor_id') as ExecutorId);
      const position = Number(query.get('position') ?? 0);
      if (!Number.isSafeInteger(position) || position < 0) return respondText(exchange, 400, 'Invalid position');
      if (executor === undefined) return respondText(exchange, 410, 'The command has ended');
      if (!mayViewPart(access, subject, 'ATTACH_CONTAINER_INPUT', executor.framework.info, userOf(executor))) {
        return respondText(exchange, 403, '403 Forbidden.');
      }
      const data = await readBody(exchange, MAX_BYTES);
      const taken = await take(executor.containerId, { position, data, isLast: query.get('last') === 'true' });
      if (taken === null) respondText(exchange, 410, 'The command has ended, or has no input');
      else respondJson(exchange, { position: taken });
    },
  };
}

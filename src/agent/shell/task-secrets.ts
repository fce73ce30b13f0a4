/**
 * Gives tasks their secrets. The core has only references and hidden values. Here they are resolved: for the
 * environment of executors, in the messages that bring tasks to the built-in executor, and as files.
 */
import { approvesFramework, type Authorizer, type FrameworkOwner } from '../../authorizer/authorizer.js';
import type { LinkId, LogFunction } from '../../base/core.js';
import { variablesOf } from '../../containers/launch/command-variables.js';
import { SecretFiles, secretFilesPath } from '../../containers/sandbox/secret-files.js';
import { createSecretResolver, type ResolveSecret, type SecretResolver } from '../../containers/sandbox/secrets.js';
import { mapSecrets, revealed } from '../../protocol/messages/hidden-secrets.js';
import type { AgentCall, ExecutorEvent } from '../../protocol/messages/messages.js';
import type { Secret } from '../../protocol/messages/secret.js';
import type { LaunchExecutor } from '../core/events.js';
import type { AgentState, Executor } from '../core/state.js';

export interface TaskSecretsOptions {
  readonly state: AgentState;
  readonly secrets: { readonly resolve: SecretResolver; readonly files: SecretFiles };
  readonly log: LogFunction;
}

/** `running`: the containers that keep their files. */
export function openSecrets(
  workDir: string,
  directory: string | undefined,
  authorizer: Authorizer,
  running: ReadonlySet<string>,
): TaskSecretsOptions['secrets'] {
  const files = new SecretFiles(secretFilesPath(workDir));
  files.sweep(running);
  const mayUse = (owner: FrameworkOwner, name: string): boolean =>
    approvesFramework(authorizer, owner, 'USE_SECRET', name);
  return { files, resolve: createSecretResolver({ directory, mayUse }) };
}

/** Only the built-in executor gets values instead of references, as in Mesos. */
function isBuiltIn({ generated, info }: Executor): boolean {
  return generated || info.type === 'DEFAULT';
}

export class TaskSecrets {
  constructor(private readonly options: TaskSecretsOptions) {}

  resolverOf(owner: FrameworkOwner): ResolveSecret {
    return (secret) => this.options.secrets.resolve(secret, owner);
  }

  /** Adds secrets to the messages for an executor. One that cannot be resolved stays a reference; its task fails. */
  deliver<M extends AgentCall | ExecutorEvent>(link: LinkId, messages: readonly M[]): readonly M[] {
    return messages.map((message) => {
      if (message.type !== 'LAUNCH' && message.type !== 'LAUNCH_GROUP') return message;
      return mapSecrets(message, (secret) => this.valueOf(secret, this.options.state.links.get(link)));
    });
  }

  /** The secrets in the environment of an executor with a command of its own. */
  environmentOf({ executorInfo, frameworkInfo, task }: LaunchExecutor): Record<string, string> {
    const variables = executorInfo.command?.environment?.variables.filter(({ secret }) => secret !== undefined) ?? [];
    if (task !== null || variables.length === 0) return {};
    return variablesOf({ environment: { variables } }, this.resolverOf(frameworkInfo));
  }

  /** Throws MeteError if the command of a task needs a secret that cannot be resolved. */
  checkTask({ task, frameworkInfo }: LaunchExecutor): void {
    variablesOf(task?.command, this.resolverOf(frameworkInfo));
  }

  /** Creates the secret volumes of a container, whose sandbox is new. */
  readonly createFiles: SecretFiles['create'] = (...request) => this.options.secrets.files.create(...request);

  removeFiles(containerId: string): void {
    this.options.secrets.files.remove(containerId);
  }

  private valueOf(secret: Secret, executor: Executor | undefined): Secret {
    if (executor === undefined || !isBuiltIn(executor)) return revealed(secret);
    const { framework, id } = executor;
    try {
      return { type: 'VALUE', value: { data: this.resolverOf(framework.info)(secret) } };
    } catch (error) {
      const { message } = error as Error;
      this.options.log('warn', 'cannot resolve a secret', { frameworkId: framework.id, executorId: id, message });
      return secret;
    }
  }
}

/** Pages of the log files of the master and of agents. */
import type { JSX } from 'preact';
import { AgentErrorNotice, filesOf } from './agent-client.jsx';
import { type RequestError, requestJson, requestBytes } from './http-client.js';
import type { FileSource } from './file-source.js';
import { OnAgent } from './on-agent.jsx';
import { Page } from './components.jsx';
import { link } from './route.js';
import { Tail } from './tail.jsx';
import { ErrorNotice } from './error-notice.jsx';

const OF_MASTER: FileSource = { key: 'master', requestJson, requestBytes, urlOf: (path) => path };

function NoLog({ of: process }: { readonly of: string }): JSX.Element {
  return (
    <p class="notice" role="status">
      The {process} has no log file. Start it with <code>--log-file</code>, or set <code>--external-log-file</code> to
      the file that its output is redirected to.
    </p>
  );
}

export function MasterLogPage(): JSX.Element {
  const onError = (error: RequestError): JSX.Element | null =>
    error.kind === 'notFound' ? <NoLog of="master" /> : <ErrorNotice error={error} />;
  return (
    <Page title="Log" parents={[['Cluster', link([])]]}>
      <Tail files={OF_MASTER} path="/master/log" onError={onError} />
    </Page>
  );
}

export function AgentLogPage({ id }: { readonly id: string }): JSX.Element {
  return (
    <OnAgent
      agentId={id}
      title="Log"
      show={(agent, parents) => (
        <Page title="Log" parents={parents}>
          <Tail
            files={filesOf(agent)}
            path="/slave/log"
            onError={(error, again) =>
              error.kind === 'notFound' ? (
                <NoLog of="agent" />
              ) : (
                <AgentErrorNotice agent={agent} of={{ error, again }} />
              )
            }
          />
        </Page>
      )}
    />
  );
}

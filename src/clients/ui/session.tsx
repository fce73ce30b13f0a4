/** Signing in and out at the master. Its server keeps the session in a cookie that scripts cannot read. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { forgetPasswords } from './agent-passwords.js';
import { changeSession, requestJson, type RequestError } from './http-client.js';
import { usePoll } from './poll.js';

interface Session {
  readonly principal: string | null;
  /** Whether the master has principals. */
  readonly canSignIn: boolean;
}

/** Sessions last for hours. */
const POLL_MS = 60_000;

interface SignInProps {
  /** Called after signing in, or if the user closes the page. */
  readonly done?: () => void;
}

/** The page that asks for principal and secret, or names the command that signs in if the master has no passwords. */
export function SignInPage({ done }: SignInProps): JSX.Element {
  const { data: session } = usePoll<Session>('session', requestJson, POLL_MS);
  const [failure, setFailure] = useState<string | null>(null);
  const [isSending, setSending] = useState(false);
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    setSending(true);
    const credential = { principal: fields.get('principal') as string, secret: fields.get('secret') as string };
    changeSession(credential)
      .then(
        () => done?.(),
        (error: RequestError) => setFailure(error.message),
      )
      .finally(() => setSending(false));
  };
  if (session?.canSignIn === false) {
    return (
      <main class="sign-in">
        <section>
          <h1>Sign in</h1>
          <p>
            To sign in, run <code>mete ui</code> on a machine that has joined this cluster, and open the link that it
            prints.
          </p>
        </section>
      </main>
    );
  }
  return (
    <main class="sign-in">
      <form onSubmit={submit}>
        <h1>Sign in</h1>
        <label>
          Principal
          <input name="principal" autocomplete="username" autocapitalize="none" spellcheck={false} required autofocus />
        </label>
        <label>
          Secret
          <input name="secret" type="password" autocomplete="current-password" required />
        </label>
        {failure === null ? null : (
          <p class="failure" role="alert">
            {failure}
          </p>
        )}
        <p class="tools">
          <button class="main" disabled={isSending}>
            Sign in
          </button>
          {done === undefined ? null : (
            <button type="button" onClick={done}>
              Cancel
            </button>
          )}
        </p>
      </form>
    </main>
  );
}

/** The principal who is signed in, and the button that ends or begins a session. */
export function SessionStatus({ signIn }: { readonly signIn: () => void }): JSX.Element | null {
  const { data } = usePoll<Session>('session', requestJson, POLL_MS);
  const [failure, setFailure] = useState<string | null>(null);
  const signOut = (): void => {
    setFailure(null);
    // A master that does not respond must not delay this.
    forgetPasswords();
    changeSession(null).catch(({ message }: RequestError) => setFailure(`You are still signed in. ${message}`));
  };
  if (data === null || (data.principal === null && !data.canSignIn)) return null;
  return (
    <div class="session">
      {data.principal}{' '}
      {data.principal === null ? (
        <button onClick={signIn}>Sign in</button>
      ) : (
        <button onClick={signOut}>Sign out</button>
      )}
      {failure === null || data.principal === null ? null : (
        <p class="failure" role="alert">
          The sign-out has failed. {failure}
        </p>
      )}
    </div>
  );
}

/** Notices for failed requests, and the login form. */
import type { JSX } from 'preact';
import { isTemporary, type RequestError } from './http-client.js';
import { usePageContext } from './context.js';

/** The notice for an error, unless the top of the page already shows it. */
export function ErrorNotice({ error }: { readonly error: RequestError | null }): JSX.Element | null {
  const { masterError } = usePageContext();
  if (error === null || masterError?.kind === error.kind) return null;
  return (
    <p class="notice" role="status">
      {error.message} {isTemporary(error) ? 'Retrying…' : null}
    </p>
  );
}

/** Stands for content that has not arrived. A notice nearby has the error. */
export function Pending({ error }: { readonly error: RequestError | null }): JSX.Element {
  return <p class="soft">{error === null ? 'Loading…' : 'Not available.'}</p>;
}

interface LoginProps {
  /** The process that requires authentication. */
  readonly process: string;
  readonly isWrong: boolean;
  /** Receives the value of the Authorization header. */
  readonly onLogin: (authorization: string) => void;
}

function basic(principal: string, secret: string): string {
  return `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${principal}:${secret}`)))}`;
}

export function Login({ process, isWrong, onLogin }: LoginProps): JSX.Element {
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    onLogin(basic(fields.get('principal') as string, fields.get('secret') as string));
  };
  return (
    <form class="notice login" onSubmit={submit}>
      <span>
        {isWrong ? 'Wrong principal or secret. ' : ''}
        {process} requires authentication.
      </span>
      <input name="principal" aria-label="Principal" placeholder="Principal" autocomplete="username" required />
      <input
        name="secret"
        aria-label="Secret"
        placeholder="Secret"
        type="password"
        autocomplete="current-password"
        required
      />
      <button>Log in</button>
    </form>
  );
}

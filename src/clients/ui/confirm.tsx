/** A button for a change of the cluster: asks for confirmation, and shows the response of the master if it fails. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { usePageContext } from './context.js';
import { isTemporary, type RequestError } from './http-client.js';

interface Props {
  /** The text of the button, also in the dialog: `Drain`. */
  readonly name: string;
  /** Heading of the dialog: `Drain agent m7?` */
  readonly question: string;
  /** Consequences and fields. */
  readonly children?: ComponentChildren;
  /** Returns what the user must read before the change is sent, and confirm with a second press; null: nothing. */
  readonly review?: (fields: FormData) => Promise<JSX.Element | null>;
  /** Sends the change; `fields` are those of the dialog. */
  readonly run: (fields: FormData) => Promise<void>;
}

/** How long the result stays visible. */
const SHOWN_MS = 8_000;

export function ConfirmButton({ name, question, children, review, run }: Props): JSX.Element | null {
  const { journal } = usePageContext().overview;
  const dialog = useRef<HTMLDialogElement>(null);
  const [state, setState] = useState<'closed' | 'open' | 'sending' | 'accepted'>('closed');
  const [failure, setFailure] = useState<string | null>(null);
  /** The review, and the fields that it is of. */
  const [reviewed, setReviewed] = useState<{ readonly text: JSX.Element | null; readonly of: string } | null>(null);
  useEffect(() => {
    // It is still open if the change has failed.
    if (state === 'open' && dialog.current?.open === false) dialog.current.showModal();
    if (state !== 'accepted') return undefined;
    const timer = setTimeout(() => setState('closed'), SHOWN_MS);
    return () => clearTimeout(timer);
  }, [state]);
  if (journal !== undefined) return null; // the past does not change
  const open = (): void => {
    setFailure(null);
    setReviewed(null);
    setState('open');
  };
  const closed = (): void => setState((now) => (now === 'accepted' ? now : 'closed'));
  const proceed = async (fields: FormData): Promise<void> => {
    const entered = JSON.stringify([...fields]);
    if (review !== undefined && reviewed?.of !== entered) {
      const text = await review(fields);
      setReviewed({ text, of: entered });
      if (text !== null) return setState((now) => (now === 'sending' ? 'open' : now));
      if (dialog.current?.open !== true) return undefined; // the user has cancelled meanwhile
    }
    await run(fields);
    dialog.current?.close(); // returns the focus to the button
    return setState('accepted');
  };
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    if (state === 'sending') return;
    setState('sending');
    setFailure(null);
    proceed(new FormData(event.currentTarget as HTMLFormElement)).catch((error: RequestError) => {
      // A refusal may mean that the review is outdated.
      if (!isTemporary(error)) setReviewed(null);
      setFailure(error.kind === 'unauthorized' ? 'Sign in first, at the top of the page.' : error.message);
      setState('open');
    });
  };
  return (
    <span class="confirm">
      <button onClick={open}>{name}…</button> <span role="status">{state === 'accepted' ? 'Accepted.' : ''}</span>
      {state === 'open' || state === 'sending' ? (
        <dialog ref={dialog} aria-label={question} onClose={closed}>
          <form onSubmit={submit} onInput={() => setReviewed(null)}>
            <h2>{question}</h2>
            {children}
            {reviewed?.text == null ? null : (
              <div class="review" role="status">
                {reviewed.text}
              </div>
            )}
            {failure === null ? null : (
              <p class="failure" role="alert">
                {failure}
              </p>
            )}
            <p class="tools">
              <button class="main" disabled={state === 'sending'}>
                {reviewed?.text == null ? name : 'Confirm'}
              </button>
              <button type="button" onClick={() => dialog.current?.close()}>
                Cancel
              </button>
            </p>
          </form>
        </dialog>
      ) : null}
    </span>
  );
}

/** The value at the time when a dialog was opened. Its fields must not change with the page behind it. */
export function useInitial<T>(value: T): T {
  return useRef(value).current;
}

type FieldProps = JSX.IntrinsicElements['input'] & { readonly label: string };

/** An input of a dialog. */
export function Field({ label, ...input }: FieldProps): JSX.Element {
  return (
    <label class="field">
      {label}
      <input autocomplete="off" {...input} />
    </label>
  );
}

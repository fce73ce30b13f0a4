/** What a client presents to authenticate, apart from a certificate. */

/** A principal with its secret, or the token of a job. */
export type Credential = { readonly principal: string; readonly secret: string } | { readonly token: string };

/** The advice for a client whose token is refused. */
export const TOKEN_HINT =
  'the token of a job counts only while that job runs; run the command in a new job, or outside of jobs';

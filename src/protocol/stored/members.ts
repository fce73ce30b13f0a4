/** Whom a master has admitted with its own authority, and the tokens with which others may still join. */
import { flag, list, longList, object, oneOf, optional, text, timeMs, type ValueOf } from '../schema/schema.js';

export const MEMBER_KINDS = ['operator', 'user', 'reader', 'agent'] as const;
export type InvitedKind = (typeof MEMBER_KINDS)[number];

const kind = oneOf(MEMBER_KINDS, 'What the member may do.');

export const storedMember = object(
  {
    name: text('The principal in its certificates.'),
    kind,
    hostname: text('The machine from which it joined last.'),
    joinedMs: timeMs('When it joined last.', 'timestamp'),
    certificates: list(text('Id.'), 'Its certificates; of an agent, only the latest.'),
    barred: optional(list(text('Digest.'), 'Present if it was removed: the tokens that were open then.')),
  },
  'A member of the cluster.',
);
export type Member = ValueOf<typeof storedMember>;

const invitation = object(
  {
    digest: text('Digest of the secret of its token.'),
    kind,
    name: optional(text('The principal that it admits, once. A token for agents has none, and admits many.')),
    expiresMs: timeMs('When the token expires.', 'timestamp'),
  },
  'A token that is open.',
);
export type Invitation = ValueOf<typeof invitation>;

export const storedAdmission = object(
  {
    wasClosed: flag('The last master that other machines could reach was closed, so it has checked all agents.'),
    invitations: longList(invitation, 'Open tokens.'),
  },
  'How the cluster admits members.',
);
export type Admission = ValueOf<typeof storedAdmission>;

export type MemberOperation =
  | { readonly type: 'SET_MEMBER'; readonly member: Member }
  | { readonly type: 'SET_ADMISSION'; readonly admission: Admission };

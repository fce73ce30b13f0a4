/** What keeps the framework of a user apart from others: the agents that it is offered, and the form of its id. */
import type { DemandRequest } from '../../../allocator/model.js';
import { nameSalt } from '../../../base/mix32.js';
import { isTaskUserOfPrincipal } from '../../../base/task-user.js';
import { CONFINING } from '../../../protocol/messages/confining-attribute.js';
import type { FrameworkInfo, OfferConstraintsMessage } from '../../../protocol/messages/framework.js';
import { frameworkRoles } from '../validation/index.js';

const CAN_CONFINE = { selector: { attributeName: CONFINING.name }, predicate: { exists: {} } };

/** The offer constraints of a framework; with a task user, they exclude the agents that cannot switch to it. */
export function confinedConstraints(
  info: FrameworkInfo,
  given: OfferConstraintsMessage | null,
): OfferConstraintsMessage | null {
  if (!isTaskUserOfPrincipal(info.user)) return given;

  const own = new Map(Object.entries(given?.roleConstraints ?? {}));
  const entries = frameworkRoles(info).map((role) => {
    // Empty lists stay empty, so that they are still rejected.
    const groups = (own.has(role) ? (own.get(role)!.groups ?? []) : [null]).map((group) => {
      const constraints = group?.attributeConstraints ?? [];
      return group !== null && constraints.length === 0
        ? group
        : { attributeConstraints: [...constraints, CAN_CONFINE] };
    });
    return [role, { groups }] as const;
  });
  return { roleConstraints: Object.fromEntries(entries) };
}

/** Whether a framework, or a request of the framework of jobs, needs an agent that can switch users. */
export function isConfined(info: FrameworkInfo | null, request?: Pick<DemandRequest, 'constraints'> | null): boolean {
  return (
    isTaskUserOfPrincipal(info?.user) || JSON.stringify(request?.constraints ?? null).includes(`"${CONFINING.name}"`)
  );
}

/**
 * The part of the ids of a user's frameworks that names the user; empty for other frameworks. A new leader learns the
 * owners of frameworks only as agents report. Without this, a user could subscribe first, and get the tasks of another.
 */
export function ownerTagOf({ user }: FrameworkInfo): string {
  return isTaskUserOfPrincipal(user) ? `-u${nameSalt(user).toString(16)}` : '';
}

/**
 * Checks of the arguments that describe agents. They read each field by name: thousands of agents may be added at once,
 * and the tables of fields that other arguments use take several times as long.
 */
import {
  type Check, checkAttribute, checkDomain, checkFlag, checkIdOf, checkList, checkObject, checkResourcesOf, checkRole,
  checkText, checkTexts, checkWindow, type Fields,
} from './input-checks.js';

function checkOptional(field: string, value: unknown, check: Check): void {
  if (value !== undefined) check(field, value);
}

const checkAttributes: Check = (field, value) => checkList(field, value, checkAttribute);

function checkDescription({ attributes, capabilities, hostname, domain }: Fields): void {
  checkOptional('attributes', attributes, checkAttributes);
  checkOptional('capabilities', capabilities, checkTexts);
  checkOptional('hostname', hostname, checkText);
  checkOptional('domain', domain, checkDomain);
}

export function checkAgentUpdate(update: unknown): void {
  checkObject('update', update);
  checkOptional('total', update['total'], checkResourcesOf);
  checkDescription(update);
}

export function checkAgentOptions(options: unknown): void {
  checkObject('agent', options);
  const { total, unavailability, used, active } = options;
  checkResourcesOf('total', total);
  checkDescription(options);
  checkOptional('unavailability', unavailability, checkWindow);
  if (used !== undefined) checkUses(used);
  checkOptional('active', active, checkFlag);
}

export function checkUses(used: unknown): void {
  checkList('used', used, checkUse);
}

const checkUse: Check = (field, value) => {
  checkObject(field, value);
  const { frameworkId, role, resources } = value;
  checkIdOf(fieldOf(field, 'frameworkId'), frameworkId);
  checkRole(fieldOf(field, 'role'), role);
  checkResourcesOf(fieldOf(field, 'resources'), resources);
};

function fieldOf(path: string, name: string): string {
  return path === '' ? name : `${path}.${name}`;
}

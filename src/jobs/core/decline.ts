/** Gives back the offers that the controller does not use. */
import type { OfferId } from '../../protocol/schema/schema.js';
import { call } from '../../framework/driver/core/calls.js';
import type { ControllerEffects } from './events.js';
import type { ControllerState } from './state.js';

/** Declines the offers that are still open. No filter is needed, since the master offers only what jobs request. */
export function decline({ driver }: ControllerState, offerIds: readonly OfferId[], effects: ControllerEffects): void {
  const open = offerIds.filter((id) => driver.offers.has(id));
  if (open.length > 0) call(driver, { type: 'DECLINE', offerIds: open, filters: { refuseSeconds: 0 } }, effects);
}

/**
 * Revocations live in the registry, so that no file undoes them. The leader stores those of its files, applies those of
 * the registry, and passes all on to the agents.
 */
import { peersOf, type TlsIdentity } from '../../platform/tls/tls.js';
import type { MasterDriver, MasterRegistrar } from './drive-master.js';

export class Revocations {
  private registrar: MasterRegistrar | null = null;
  private announced = 0;
  private readonly firstLists: string;
  private haveListsChanged = false;

  constructor(
    private readonly tls: TlsIdentity | null,
    private readonly driver: Pick<MasterDriver, 'operate'>,
  ) {
    this.firstLists = this.lists();
  }

  /** This master leads. */
  recover(registrar: MasterRegistrar): void {
    this.registrar = registrar;
    peersOf(this.tls)?.revoke(registrar.registry.revoked);
    this.update();
  }

  /** The files may have changed. */
  update(): void {
    this.haveListsChanged ||= this.lists() !== this.firstLists;
    const revoked = this.tls?.revoked;
    if (revoked === undefined || this.registrar === null) return;

    if (revoked.size > this.announced) {
      this.driver.operate({ type: 'UPDATE_ACCESS', revoked: [...revoked] }, () => undefined);
      this.announced = revoked.size;
    }

    // Masters of format 4 cannot read revocations, so an upgrade alone stores none.
    const stored = this.registrar.registry.revoked;
    if (revoked.size > stored.size && (this.haveListsChanged || stored.size > 0)) {
      this.registrar.store([{ type: 'REVOKE_CERTIFICATES', ids: [...revoked] }], () => undefined);
    }
  }

  private lists(): string {
    return this.tls?.material.crl.join() ?? '';
  }
}

/** The connections between controllers and their master. Messages about inherited tasks cross over to another one. */
import type { LinkId } from '../../base/core.js';
import { frameworkOfTask } from '../../master/core/frameworks/job-frameworks.js';
import type { MasterState } from '../../master/core/state.js';
import type { MasterDriver } from '../../master/shell/drive-master.js';
import type { Runner } from '../../platform/runner/runner.js';
import { intoColumns, intoRows } from '../../protocol/codec/columns.js';
import { JOBS_REMOTE } from '../../protocol/job-identity.js';
import type { SchedulerCall, SchedulerEvent } from '../../protocol/messages/messages.js';
import type { TaskId } from '../../protocol/schema/schema.js';
import type { ControllerEvent } from '../core/events.js';
import type { ControllerState, Job } from '../core/state.js';
import { inheritedTasks } from '../core/takeover.js';
import { InheritedTasks } from './inherited-tasks.js';

export type Controller = Runner<ControllerState, ControllerEvent>;

interface LinkOptions {
  readonly driver: Pick<MasterDriver, 'open' | 'receive' | 'gone'>;
  readonly state: MasterState;
  readonly address: string;
}

interface Owners {
  controllerOf(principal: string | null): Controller;
  ownerOf(taskId: TaskId): ControllerState | undefined;
}

export class ControllerLinks {
  private readonly inherited = new InheritedTasks();

  constructor(
    private readonly options: LinkOptions,
    private readonly owners: Owners,
  ) {}

  forgetInherited(job: Job): void {
    for (const [taskId] of inheritedTasks(job)) this.inherited.set(taskId, null);
  }

  noteInherited(job: Job): void {
    for (const [taskId, host] of inheritedTasks(job))
      this.inherited.set(taskId, this.owners.controllerOf(host || null).state);
  }

  /** Passes the status of an inherited task to the controller of its job. False: it is for the one that has got it. */
  private relay(receiver: Controller, message: SchedulerEvent): boolean {
    if (message.type !== 'UPDATE' || !this.inherited.has(message.status.taskId)) return false;
    const { taskId } = message.status;
    const owner = this.owners.ownerOf(taskId);
    if (owner === undefined) {
      receiver.state.handedOver.delete(taskId);
      return false;
    }

    const controller = this.owners.controllerOf(owner.principal);
    const { link, phase } = owner.driver;
    // Otherwise the owner reconciles the task when it has subscribed.
    if (link !== null && phase === 'SUBSCRIBED')
      controller.push({ type: 'MessageReceived', at: controller.now(), link, message });
    return true;
  }

  /** Sends the calls of a controller; one about an inherited task on the connection of its host. */
  send(link: LinkId, calls: readonly SchedulerCall[]): void {
    const { driver } = this.options;
    const toHost = ({ driver: host }: ControllerState, call: SchedulerCall): void => {
      if (host.link !== null && host.phase === 'SUBSCRIBED') driver.receive(host.link, call);
    };
    const own = calls.map((call) => this.inherited.divert(call, toHost)).filter((call) => call !== null);

    // As single events, the acknowledgements of a large array would fill the master's queue and delay its launches.
    for (const call of intoColumns(own) ?? own) driver.receive(link, call);
  }

  connect(controller: Controller, principal: string | null): void {
    const own = {
      remote: JOBS_REMOTE,
      takesColumns: true,
      send: (messages: readonly unknown[]): void => {
        const events = messages as readonly SchedulerEvent[];

        // The rows of one message may belong to several controllers.
        for (const message of this.inherited.isEmpty ? events : intoRows(events)) {
          if (this.relay(controller, message)) continue;
          controller.push({ type: 'MessageReceived', at: controller.now(), link, message });
        }
      },
      close: (reason: string): void => {
        this.options.driver.gone(link, reason);
        controller.push({ type: 'LinkClosed', at: controller.now(), link, reason });
      },
    };
    const link: LinkId = this.options.driver.open(own, principal);
    controller.push({ type: 'MasterLinkOpened', at: controller.now(), link, master: this.options.address });
  }

  prune(controllers: Iterable<Controller>): void {
    this.inherited.prune(controllers, (taskId, { storedFramework }) => {
      const framework = storedFramework === null ? undefined : this.options.state.frameworks.get(storedFramework);
      const isHosted = framework !== undefined && frameworkOfTask(framework, taskId).tasks.has(taskId);
      return isHosted || this.owners.ownerOf(taskId) !== undefined;
    });
  }
}

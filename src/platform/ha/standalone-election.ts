/** Leader election of a standalone master: it is elected at once. */
import type { MasterInfo } from '../../protocol/messages/framework.js';
import { LeaderNotifier, type Candidacy, type Election } from './election.js';

export function createStandaloneElection(): Election {
  const notifier = new LeaderNotifier();
  let end: (why: string) => void = () => undefined;
  return {
    contend(info: MasterInfo): Promise<Candidacy> {
      let isOver = false;
      const lost = new Promise<string>((resolve) => {
        end = (why) => {
          isOver = true;
          notifier.notify(null);
          resolve(why);
        };
      });
      notifier.notify(info, info.id);
      const withdraw = (): Promise<void> => Promise.resolve(end('candidacy withdrawn'));
      return Promise.resolve({ lost, isCertain: () => !isOver, withdraw });
    },
    watch: (listener) => notifier.watch(listener),
    close: () => Promise.resolve(end('the election was closed')),
  };
}

/** The context of all components: the current route and the overview of the cluster. */
import type { OverviewJson } from '../../protocol/master-responses.js';
import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { RequestError } from './http-client.js';
import type { Route } from './route.js';

export interface PageState {
  readonly route: Route;
  readonly overview: OverviewJson;
  /** Whether the overview was requested after this page was opened. An older one may lack what the page is about. */
  readonly isFresh: boolean;
  /** The current time of the master, in seconds. */
  readonly now: number;
  /** The current error of requests to the master, shown at the top of the page. */
  readonly masterError: RequestError | null;
}

export const PageContext = createContext<PageState | null>(null);

export function usePageContext(): PageState {
  return useContext(PageContext)!;
}

/** Page of outstanding offers. */
import type { OfferJson } from '../../protocol/master-responses.js';
import type { JSX } from 'preact';
import { OFFER_COLUMNS, OFFER_LISTS } from '../columns/offers.js';
import { requestJson } from './http-client.js';
import { agentName } from './format.js';
import { Page } from './components.jsx';
import { usePoll } from './poll.js';
import { link } from './route.js';
import { webColumns } from './shared-columns.jsx';
import { Table } from './table.jsx';
import { ErrorNotice } from './error-notice.jsx';

const COLUMNS = webColumns(OFFER_COLUMNS, OFFER_LISTS.web, {
  framework: { show: ({ framework_id: id, framework_name: name }) => <a href={link(['frameworks', id])}>{name}</a> },
  agent: { show: (offer) => <a href={link(['agents', offer.slave_id])}>{agentName(offer)}</a> },
});

export function OffersPage(): JSX.Element {
  const { data, error } = usePoll<{ offers: readonly OfferJson[] }>('offers', requestJson);
  return (
    <Page title="Offers" hasHeading={false}>
      <ErrorNotice error={error} />
      <Table
        title="Offers"
        rows={data?.offers ?? null}
        error={error}
        columns={COLUMNS}
        keyOf={({ id }) => id}
        empty="No outstanding offers."
      />
    </Page>
  );
}

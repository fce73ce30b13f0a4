/** The transport on node:http and the npm package `ws`: works wherever Node runs. */
import { openHttpListener } from './http-listener.js';
import { LinkTimeouts } from './link-timeouts.js';
import { checkAddress, closeOnce, limitsWith, type Listener, type ListenOptions, type Transport } from './transport.js';
import { connect } from './ws-connect.js';

export const wsTransport: Transport = { name: 'ws', listen, connect };

async function listen(options: ListenOptions): Promise<Listener> {
  checkAddress(options.host, options.port);
  const limits = limitsWith(options.limits);
  const watch = new LinkTimeouts(limits, true);
  const onFault = options.onFault ?? (() => undefined);
  const http = await openHttpListener({ ...options, limits, watch, onFault, nativePort: null });
  return {
    host: options.host,
    port: http.port,
    get linkCount() {
      return watch.links.size;
    },
    close: closeOnce((reason) => {
      watch.endAll(reason);
      return http.close();
    }),
  };
}

// The view "Clients": who is connected to each node over the Redis protocol.
import {isConfirmed} from './actions.js';
import {ask} from './api.js';
import {status} from './cluster.js';
import {h} from './dom.js';
import {live} from './live.js';
import {button, card, data, empty, hint, loaded, select, table} from './parts.js';
import {go, linkTo} from './route.js';
import {span} from './words.js';

const listedMax = 200; // A node lists no more.

const closer = (path, {id, address}) => button('Disconnect', async () =>
    await isConfirmed(`Close the connection from ${address}? Most clients connect again; to keep ` +
                      'one out, turn off its user.', 'Disconnect') &&
    ((await ask(`${path}/${id}`, {method: 'DELETE'})).changed ? 'The connection is closed.'
                                                              : 'It had closed already.'));

const list = (path, clients) => table([
  ['Address', ({address}) => h('code', address), 'name'],
  ['Name', ({name}) => data(name)],
  ['User', ({user}) => user || hint('not logged in')],
  ['Keyspace', ({keyspace}) => keyspace],
  ['Last command', ({command}) => command.replace('|', ' ').toUpperCase()],
  ['Connected', (client) => span(client.age_s * 1000), 'number'],
  ['Idle', (client) => (client.idle_s > 0 ? span(client.idle_s * 1000) : 'no'), 'number'],
  ['', (client) => closer(path, client), 'actions'],
], clients, ({id}) => ({key: id}));

export function clientsView(params) {
  const {nodes} = status().data;
  const chosen = nodes.find(({node}) => `${node}` === params.node) ??
      nodes.find(({up}) => up) ?? nodes[0];
  const nameOf = ({node, region}) => `${node} in ${region}`;
  const path = `/v1/cluster/nodes/${chosen.node}/clients`;
  const chooser = select('Node', 'node', nodes.map(nameOf), {
    value: nameOf(chosen),
    onchange: ({target}) => go(linkTo('clients', {node: parseInt(target.value)})),
  });
  return card('clients', ['Redis clients', h('div.buttons.tools', chooser)],
      loaded(live(path, {everyS: 2}), ({clients}) => [
        clients.length > 0 ? list(path, clients)
          : empty(`No Redis client is connected to node ${chosen.node}.`,
                  `Its address is ${chosen.resp}. Requests over HTTP are not listed.`),
        clients.length === listedMax &&
            hint(`These are the newest ${listedMax}. CLIENT LIST at that node shows all.`),
      ]));
}

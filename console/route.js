// The address names the view and what it shows, so it can be shared: #keys?keyspace=shop&key=cart.
import {query} from './api.js';

export function route() {
  const [, view, search] = location.hash.match(/^#?([^?]*)(.*)$/);
  return {view: view || 'planet', params: Object.fromEntries(new URLSearchParams(search))};
}

export const linkTo = (view, params = {}) => `#${view}${query(params)}`;

// This view with some parameters changed.
export const linkWith = (changed) => linkTo(route().view, {...route().params, ...changed});

export function go(link) {
  location.hash = link;
}

// The frame of the console: navigation, the cluster's verdict, and the view that the address names.
// A view is a function from the parameters of the address to elements.
import {forgetNotice, notices} from './actions.js';
import {backupsView} from './backups.js';
import {chartsView} from './charts.js';
import {clientsView} from './clients.js';
import {faults, keepVantage, makeFault, regionList, status, troubleOf} from './cluster.js';
import {conflictsView} from './conflicts.js';
import {h, patch, redraw, startDrawing} from './dom.js';
import {eventsView} from './events.js';
import {keysView} from './keys.js';
import {keyspacesView} from './keyspaces.js';
import {levelsView} from './levels.js';
import {dropUnused} from './live.js';
import {askForLogin, loggedInAs, loginForm, logOut, needsLogin} from './login.js';
import {nodesView} from './nodes.js';
import {orphansView} from './orphans.js';
import {partitionsView} from './partitions.js';
import {button, card, empty, hint} from './parts.js';
import {planetView} from './planet.js';
import {requestsView} from './requests.js';
import {go, linkTo, route} from './route.js';
import {shopButton} from './scenarios.js';
import {recordChanges} from './timeline.js';
import {transactionsView} from './transactions.js';
import {usersView} from './users.js';
import {viewsView} from './views.js';

const views = [
  ['Planet', 'p', planetView],
  ['Nodes', 'n', nodesView],
  ['Charts', 'h', chartsView],
  ['Events', 'e', eventsView],
  ['Requests', 'r', requestsView],
  ['Levels', 'l', levelsView],
  ['Keyspaces', 's', keyspacesView],
  ['Partitions', 'a', partitionsView],
  ['Keys', 'k', keysView],
  ['Conflicts', 'c', conflictsView],
  ['Orphans', 'o', orphansView],
  ['Transactions', 't', transactionsView],
  ['Views', 'v', viewsView],
  ['Backups', 'b', backupsView],
  ['Users', 'u', usersView],
  ['Clients', 'i', clientsView],
].map(([title, letter, show]) => ({name: title.toLowerCase(), title, letter, show}));

// These need only the status, which a node gives even when its disk is full.
const alwaysThere = ['nodes', 'charts', 'events', 'clients'];

const themes = ['system', 'light', 'dark'];
const theme = () => localStorage.getItem('theme') ?? 'system';

function nextTheme() {
  localStorage.setItem('theme', themes[(themes.indexOf(theme()) + 1) % themes.length]);
  redraw();
}

const navigation = (current) => h('aside',
    h('a.brand', {href: linkTo('planet')}, 'DistKV'),
    h('nav', {'aria-label': 'Views'}, views.map((view) => h('a', {
      'href': linkTo(view.name),
      'aria-current': view === current && 'page',
      'aria-keyshortcuts': view.letter,
    }, view.title, h('kbd', {'aria-hidden': 'true'}, view.letter)))),
    h('footer',
      h('a', {href: '/v1'}, 'API'), h('a', {href: '/metrics'}, 'Metrics'),
      h('button', {id: 'theme', onclick: nextTheme}, `Theme: ${theme()}`)));

function header(title, isReady) {
  const {data, error} = status();
  return h('header',
      h('h1', title),
      h('p', {id: 'verdict', role: 'status',
              class: error ? 'bad' : data && (data.healthy ? 'good' : 'bad')},
        error?.message ?? data?.verdict ?? 'Loading…'),
      h('div.buttons',
        isReady && faults()?.length > 0 &&
            button('Heal everything', () => makeFault('heal'), {id: 'heal'}),
        isReady && shopButton(),
        loggedInAs() && h('span', {id: 'account'}, loggedInAs(),
                          h('button', {id: 'logout', onclick: logOut}, 'Log out'))));
}

// Says why this node cannot show all, and leads to the same view at nodes that can.
function detour(error) {
  const others = status().data.nodes.filter((node) =>
      !troubleOf(node) && node.http && node.http !== location.host);
  const linkOf = ({node, region, http}) => h('a',
      {href: `${location.protocol}//${http}/${location.hash}`}, `node ${node} in ${region}`);
  return card('detour', error.problem ? 'This node cannot show everything' : 'This page is frozen',
      h('p', error.problem ? `${error.message[0].toUpperCase()}${error.message.slice(1)}.`
                           : `${error.message} What you see is its last answer.`),
      others.length > 0 ? h('div.buttons', 'Open the console of ', others.slice(0, 8).map(linkOf))
                        : hint('No other node is known to be well.'));
}

function body(view, params, regions) {
  const error = status().error ?? regions.error;
  const canShow = regions.data !== undefined || alwaysThere.includes(view?.name);
  return [
    error && detour(error),
    !view ? empty('The console has no such view.', 'Choose one from the list.')
    : canShow ? view.show(params) : error ? nodesView() : h('p.hint.loading', 'Loading…'),
  ];
}

function frame() {
  const {view: name, params} = route();
  const view = views.find((each) => each.name === name);
  document.title = `${view?.title ?? 'Not found'} · DistKV`;
  // Nothing else is asked until this is answered, so a stranger causes only one refusal.
  const {data, error} = status();
  if (error?.problem?.status === 403 && !loggedInAs()) {
    askForLogin();
  }
  const regions = data && regionList();
  const isReady = regions?.data !== undefined;
  if (isReady) {
    keepVantage();
    recordChanges();
  }
  return [
    h('button.skip', {onclick: () => document.querySelector('main').focus()}, 'Skip to the view'),
    navigation(view),
    header(view?.title ?? 'Not found', isReady),
    h('main', {key: name, class: isReady || alwaysThere.includes(name) ? view?.name : null,
               tabindex: -1}, data && body(view, params, regions)),
    notices(),
  ];
}

// A letter opens its view, / goes to the first field, and arrows go from row to row.
function onKey(event) {
  const {key, target} = event;
  if (event.ctrlKey || event.metaKey || event.altKey || target.closest('dialog')) {
    return;
  }
  if (key === 'Escape') {
    target.blur();
    forgetNotice();
  }
  if (target.matches('input, select, textarea')) {
    return;
  }
  const view = views.find(({letter}) => letter === key);
  const step = {ArrowDown: 1, ArrowUp: -1}[key];
  if (view) {
    go(linkTo(view.name));
  } else if (key === '/') {
    event.preventDefault();
    document.querySelector('main input')?.focus();
  } else if (step && target.matches('.opener')) {
    event.preventDefault();
    const openers = [...target.closest('section').querySelectorAll('.opener')];
    openers[openers.indexOf(target) + step]?.focus();
  }
}

addEventListener('keydown', onKey);
addEventListener('resize', redraw);
addEventListener('hashchange', () => {
  forgetNotice();
  // On a telephone, what a row has opened may be out of sight.
  requestAnimationFrame(() => {
    document.querySelector('nav [aria-current]')?.scrollIntoView({block: 'nearest'});
    if (innerWidth < 1100) {
      document.querySelector('.opened')?.scrollIntoView();
    }
  });
});
startDrawing(() => {
  document.documentElement.dataset.theme = theme();
  patch(document.querySelector('#page'), needsLogin() ? [loginForm()] : frame());
  dropUnused();
});

// The parts that views are made of.
import {act} from './actions.js';
import {h} from './dom.js';
import {go, linkTo, linkWith, route} from './route.js';
import {clock, shortened, textOr} from './words.js';

// `title` may be a list: the title, and what stands beside it.
export function card(id, title, ...body) {
  const [name, ...beside] = [title].flat();
  return h('section.card', {id}, h('div.title', h('h2', name), beside), body);
}

export const hint = (...text) => h('p.hint', text);
export const warning = (...text) => h('p.warning', text);
export const badge = (text, tone) => h('span.badge', {class: tone}, text);
export const data = (text) => h('code', shortened(text));
export const moment = (stamp) => h('time', {title: stamp}, clock(stamp, 3));

// What stands in place of an empty list: why it is empty, and how to fill it.
export const empty = (title, text, ...commands) => h('div.empty',
    h('strong', title), h('p', text), commands.length > 0 && h('pre', commands.join('\n')));

// Shows a live source. After an error its last answer stays, below the error.
export const loaded = ({data: answer, error}, show) => [
  error && h('p.error', {role: 'alert', key: 'error'}, error.message),
  answer !== undefined ? show(answer) : !error && h('p.hint.loading', 'Loading…'),
];

// A column is [heading, cell of a row, class]. `rowProps` gives a row its key or class.
export const table = (columns, rows, rowProps = () => ({})) => h('div.rows', h('table',
    h('thead', h('tr', columns.map(([name, , kind]) => h('th', {class: kind}, name)))),
    h('tbody', rows.map((row) => h('tr', rowProps(row), columns.map(([name, cell, kind]) =>
        h('td', {class: kind, 'data-label': name}, cell(row))))))));

// The link that opens a row. A click anywhere in the row follows it.
export const opener = (href, isOpen, ...label) =>
    h('a.opener', {href, 'aria-current': isOpen && 'true'}, label);

// Links that each set one parameter of the address. A choice is [value, label]; the first is the
// default.
export const tabs = (name, choices) => h('div.buttons.tools', choices.map(([value, label], i) =>
    h('a.tab', {'href': linkWith({[name]: i > 0 && value}),
                'aria-current': `${value}` === (route().params[name] ?? `${choices[0][0]}`) &&
                    'true'}, label ?? value)));

export const facts = (pairs) => h('dl', pairs.filter(Boolean).map(([name, value]) =>
    h('div', h('dt', name), h('dd', [value]))));

export const meter = (share, tone) => h('span.meter',
    {'class': tone, 'style': {'--share': `${100 * share}%`}, 'aria-hidden': 'true'});

export const keyLink = (keyspace, key, key64) =>
    h('a', {href: linkTo('keys', {keyspace, key, key64})}, data(textOr(key, key64)));

export const button = (label, action, props = {}) => h('button',
    {type: 'button', onclick: (event) => act(event.currentTarget, action), ...props}, label);

// `action` gets the values of the fields by name, and as `pressed` the value of the button.
export const form = (action, ...fields) => h('form', {
  onsubmit(event) {
    event.preventDefault();
    const values = Object.fromEntries(new FormData(event.target));
    act(event.submitter ?? event.target,
        () => action({...values, pressed: event.submitter?.value}));
  },
}, fields);

export const input = (label, name, props) => h('label', {key: name}, label, h('input',
    {name, autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false', ...props}));

export const select = (label, name, options, props) => h('label', {key: name}, label,
    h('select', {name, ...props}, options.map((each) => h('option', {key: each}, each))));

// The keyspace that the address names, if it is one of these; else the first.
export const chosenOf = (keyspaces, params) =>
    keyspaces.find(({name}) => name === params.keyspace) ?? keyspaces[0];

export const keyspaceChooser = (view, keyspaces, chosen) =>
    select('Keyspace', 'keyspace', keyspaces.map(({name}) => name), {
      value: chosen.name,
      onchange: ({target}) => go(linkTo(view, {keyspace: target.value})),
    });

export const unanswered = (noun, names) => names.length > 0 &&
    warning(`This is incomplete: ${noun} ${names.join(', ')} did not answer.`);

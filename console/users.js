// The view "Users": who may log in, and what each may do. It sends the commands of ACL.
import {isConfirmed} from './actions.js';
import {run} from './api.js';
import {h} from './dom.js';
import {live} from './live.js';
import {loggedInAs} from './login.js';
import {badge, button, card, form, hint, input, loaded, table} from './parts.js';
import {count} from './words.js';

const acl = async (...words) => (await run('default', [['ACL', ...words]]))[0];

// Splits at spaces, but not within the parentheses of a selector.
const rulesIn = (text) => text.match(/\(.*?\)(?=\s|$)|\S+/g) ?? [];

// A line of ACL LIST is "user NAME on #hash rules...". The hashes are only counted.
function userOf(line) {
  const [, name, ...all] = rulesIn(line);
  return {name, isOn: all.includes('on'), needsNone: all.includes('nopass'),
          passwords: all.filter((rule) => rule.startsWith('#')).length,
          rules: all.filter((rule) => !/^(on$|off$|nopass$|#)/.test(rule))};
}

const loginOf = ({needsNone, passwords}) => (needsNone ? badge('no password needed', 'warn')
  : passwords > 0 ? count(passwords, 'password') : hint('no password is set'));

const you = (name) => (name === (loggedInAs() ?? 'default') ? ' You are that user.' : '');

const buttons = ({name, isOn}) => h('div.buttons',
    button(isOn ? 'Turn off' : 'Turn on', async () => {
      if (!isOn || await isConfirmed(`Turn off ${name}? It can no longer log in.${you(name)}`,
                                     'Turn off')) {
        await acl('SETUSER', name, isOn ? 'off' : 'on');
      }
    }, {class: 'switch'}),
    name !== 'default' && button('Delete', async () => {
      if (await isConfirmed(`Delete ${name}, and close its connections?${you(name)}`, 'Delete')) {
        await acl('DELUSER', name);
      }
    }, {class: 'delete danger'}));

async function save(users, {name, password, rules}) {
  const isNew = !users.some((user) => user.name === name);
  await acl('SETUSER', name, ...isNew ? ['on'] : [],
            ...password ? ['resetpass', `>${password}`] : [], ...rulesIn(rules));
  document.querySelector('#user form')?.reset();
  return `The user ${name} is ${isNew ? 'created' : 'changed'}.`;
}

export function usersView() {
  const source = live('users', {everyS: 3, load: async () => (await acl('LIST')).map(userOf)});
  return [
    card('users', 'All users', loaded(source, (users) => table([
      ['User', ({name}) => name, 'name'],
      ['State', ({isOn}) => badge(isOn ? 'on' : 'off', isOn && 'good')],
      ['Login', loginOf, 'name'],
      ['Rights', ({rules}) => h('code', rules.join(' '))],
      ['', buttons, 'actions'],
    ], users, ({name}) => ({'key': name, 'data-name': name})))),
    source.data && card('user', 'Create or change a user',
        form((values) => save(source.data, values),
             input('Name', 'name', {required: true, placeholder: 'shop'}),
             input('New password', 'password', {type: 'password', autocomplete: 'new-password'}),
             input('Rules', 'rules', {placeholder: 'keyspaces=shop ~cart:* +@all -@dangerous'}),
             h('button.main', 'Save')),
        hint('A new password replaces the old ones. Rules are those of ACL SETUSER, and are added ',
             'to what the user has; -@all and resetkeys take rights away.')),
  ];
}

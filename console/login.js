// Who uses the page. The password is sent once; the token that it earns lives as long as the tab.
import {h, redraw} from './dom.js';

const timeoutMs = 15_000; // A node slows down after wrong passwords.

// With this field a 401 offers no basic login, so the browser opens no dialog of its own.
const ownRequest = {'X-Requested-With': 'console'};

let asking = null; // What the form says, while it is shown.

export function credentials() {
  const token = sessionStorage.getItem('token');
  return token ? {...ownRequest, Authorization: `Bearer ${token}`} : ownRequest;
}

export const loggedInAs = () => sessionStorage.getItem('user');
export const needsLogin = () => asking !== null;

export function askForLogin() {
  if (asking === null) {
    asking = loggedInAs() ? 'Your login has expired or was revoked.' : '';
    sessionStorage.clear();
    redraw();
    requestAnimationFrame(() => document.querySelector('[name=password]').focus());
  }
}

async function logIn(user, password) {
  const bytes = new TextEncoder().encode(`${user}:${password}`);
  const response = await fetch('/v1/login', {
    method: 'POST',
    headers: {...ownRequest, Authorization: `Basic ${btoa(String.fromCharCode(...bytes))}`},
    signal: AbortSignal.timeout(timeoutMs),
  }).catch(() => Promise.reject(new Error('The server is not responding.')));
  const answer = await response.json();
  if (!response.ok) {
    throw new Error(response.status === 401 ? 'The user or the password is wrong.'
                                            : answer.detail ?? answer.title);
  }
  sessionStorage.setItem('token', answer.token);
  sessionStorage.setItem('user', answer.user);
  location.reload(); // Nothing that an earlier user has seen stays on the page.
}

export async function logOut() {
  // If the cluster cannot end the token now, this browser still forgets it.
  await fetch('/v1/logout', {
    method: 'POST',
    headers: {...ownRequest, Authorization: `Bearer ${sessionStorage.getItem('token')}`},
    signal: AbortSignal.timeout(timeoutMs),
  }).catch(() => {});
  sessionStorage.clear();
  location.reload();
}

function submit(event) {
  event.preventDefault();
  const {user, password} = event.target.elements;
  logIn(user.value, password.value).catch((error) => {
    asking = error.message;
    redraw();
  });
  password.value = '';
}

export const loginForm = () => h('main.card', {id: 'login'},
    h('h1', 'Log in to DistKV'),
    h('form', {onsubmit: submit},
      h('label', 'User',
        h('input', {name: 'user', value: 'default', autocomplete: 'username', required: true})),
      h('label', 'Password',
        h('input', {name: 'password', type: 'password', autocomplete: 'current-password'})),
      h('button.main', 'Log in')),
    h('p', {role: 'alert'}, asking));

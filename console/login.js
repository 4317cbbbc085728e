// Who uses the page. The password is sent once; the token that it earns lives as long as the tab.

const form = document.querySelector('#login form');
const said = document.querySelector('#login [role=alert]');
const timeoutMs = 15_000; // A node slows down after wrong passwords.

// With this field a 401 offers no basic login, so the browser opens no dialog of its own.
const ownRequest = {'X-Requested-With': 'console'};

export function credentials() {
  const token = sessionStorage.getItem('token');
  return token ? {...ownRequest, Authorization: `Bearer ${token}`} : ownRequest;
}

export const isLoggedIn = () => sessionStorage.getItem('token') !== null;
const isAsking = () => !document.querySelector('#login').hidden;

function show(asks) {
  document.querySelector('#login').hidden = !asks;
  document.querySelector('#account').hidden = !isLoggedIn();
  document.querySelector('#account strong').textContent = sessionStorage.getItem('user');
}

export function askForLogin() {
  if (!isAsking()) {
    said.textContent = isLoggedIn() ? 'Your login has expired or was revoked.' : '';
    sessionStorage.clear();
    show(true);
    form.elements.password.focus();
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

export function startLogin() {
  show(false);
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    const {user, password} = form.elements;
    said.textContent = '';
    logIn(user.value, password.value).catch((error) => {
      said.textContent = error.message;
    });
    password.value = '';
  });
  document.querySelector('#logout').onclick = () => {
    sessionStorage.clear();
    location.reload();
  };
}

// What a button does, and what the page then says. An error stays until the next action or view.
import {h, redraw} from './dom.js';
import {refresh} from './live.js';

const saidForMs = 8000;
let notice = null; // {text, isError, at}
let question = null; // {text, yes}

export function forgetNotice() {
  notice = null;
  redraw();
}

// Runs `action` once at a time for each control. A text that it returns is shown.
export async function act(control, action) {
  if (control.ariaBusy) {
    return;
  }
  control.ariaBusy = 'true';
  forgetNotice();
  try {
    const text = await action();
    notice = typeof text === 'string' ? {text, at: performance.now()} : notice;
  } catch (error) {
    notice = {text: error.message, isError: true};
  }
  control.ariaBusy = null;
  refresh();
}

// Asks before an action that cannot be undone. `yes` is the label of the button that agrees.
export function isConfirmed(text, yes) {
  question = {text, yes};
  redraw();
  return new Promise((answer) => requestAnimationFrame(() => {
    const dialog = document.querySelector('dialog');
    dialog.returnValue = '';
    dialog.onclose = () => answer(dialog.returnValue === 'yes');
    dialog.showModal();
  }));
}

export function notices() {
  const isFresh = performance.now() - notice?.at < saidForMs;
  const close = (answer) => () => document.querySelector('dialog').close(answer);
  return [
    h('p.notice', {id: 'said', role: 'status'}, isFresh && notice.text),
    h('p.notice', {id: 'failed', role: 'alert'},
      notice?.isError && [h('span', notice.text), h('button', {onclick: forgetNotice}, 'Close')]),
    h('dialog.card', {'aria-labelledby': 'question'},
      h('p', {id: 'question'}, question?.text),
      h('div.buttons', h('button', {onclick: close('no')}, 'Cancel'),
        h('button.main', {onclick: close('yes')}, question?.yes))),
  ];
}

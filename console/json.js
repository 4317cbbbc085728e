// Shows a value as indented JSON. It only moves white space, since JSON.parse would round large
// numbers and drop repeated members.
import {h} from './dom.js';

const token = /"(?:[^"\\]|\\.)*"(\s*:)?|[{[]\s*[}\]]|[{}[\],]|[^\s"{}[\],]+/g;
const depthMax = 20; // Deeper levels are indented no further.

export function isJson(text) {
  try {
    return /^\s*[{[]/.test(text) && Boolean(JSON.parse(text));
  } catch {
    return false;
  }
}

export function jsonBlock(text) {
  let depth = 0;
  const lineAt = (step) => `\n${'  '.repeat(Math.min(depthMax, depth += step))}`;
  return h('pre.json', [...text.matchAll(token)].map(([word, colon]) =>
    (word === '{' || word === '[' ? word + lineAt(1)
    : word === '}' || word === ']' ? lineAt(-1) + word
    : word === ',' ? word + lineAt(0)
    : colon ? [h('span.name', word.slice(0, -colon.length)), ': ']
    : /^[{[]/.test(word) ? word.replace(/\s/g, '')
    : h(word.startsWith('"') ? 'span.text' : 'span.plain', word))));
}

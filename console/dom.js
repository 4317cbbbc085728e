// Draws the page from its state. `h` describes an element, and `patch` changes the document until
// it fits such descriptions. So focus, typed text and scrolling survive each new answer.
// Strings become text nodes; nothing here parses HTML.

class Described {
  constructor(tag, props, children) {
    Object.assign(this, {tag, props, children});
  }
}

const isShown = (child) => child !== null && child !== undefined && child !== false && child !== '';

// h('td.number', {title: 'reads'}, 7). The props may be left out. `key` names an element among its
// siblings, so that it is not reused for another thing. `draw` is a function that fills the element
// by itself, as a library does.
export function h(name, ...children) {
  const [tag, ...classes] = name.split('.');
  const props = children[0]?.constructor === Object ? children.shift() : {};
  const names = [...classes, props.class].filter(Boolean).join(' ');
  return new Described(tag, {...props, class: names || null}, children);
}

function create({tag}, parent) {
  return !tag ? document.createTextNode('')
    : tag === 'svg' || parent instanceof SVGElement
      ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
}

function setProp(element, name, value) {
  if (name === 'style') { // The security policy forbids the attribute.
    Object.entries(value ?? {}).forEach(([each, to]) => element.style.setProperty(each, to));
  } else if (name.startsWith('on') || (name === 'value' && element.matches('input, select'))) {
    element[name] = value;
  } else if (value === null || value === undefined || value === false) {
    element.removeAttribute(name);
  } else if (name !== 'key' && name !== 'draw') {
    element.setAttribute(name, value === true ? '' : value);
  }
}

function update(node, wanted) {
  if (!wanted.tag) {
    if (node.data !== wanted) {
      node.data = wanted; // Else screen readers would say the same again.
    }
    return;
  }
  if (wanted.props.draw) {
    wanted.props.draw(node);
  } else {
    patch(node, wanted.children); // First, because the value of a select needs its options.
  }
  for (const name of Object.keys({...node.props, ...wanted.props})) {
    if (wanted.props[name] !== node.props?.[name]) {
      setProp(node, name, wanted.props[name]);
    }
  }
  node.props = wanted.props;
}

export function patch(parent, children) {
  const unused = Map.groupBy([...parent.childNodes], (node) => node.kind);
  const pairs = children.flat(Infinity).filter(isShown).map((child) => {
    const wanted = child instanceof Described ? child : String(child);
    const kind = `${wanted.tag} ${wanted.props?.key ?? wanted.props?.id}`;
    const node = unused.get(kind)?.shift() ?? Object.assign(create(wanted, parent), {kind});
    return [node, wanted];
  });
  [...unused.values()].flat().forEach((node) => node.remove());
  pairs.forEach(([node, wanted], i) => {
    if (parent.childNodes[i] !== node) {
      parent.insertBefore(node, parent.childNodes[i] ?? null);
    }
    update(node, wanted);
  });
}

let drawing = null;
let isPlanned = false;

// Any change of state calls this. A hidden tab gets no frames, so it draws and asks nothing.
export function redraw() {
  if (!isPlanned) {
    isPlanned = true;
    requestAnimationFrame(() => {
      isPlanned = false;
      drawing();
    });
  }
}

export function startDrawing(draw) {
  drawing = draw;
  redraw();
}

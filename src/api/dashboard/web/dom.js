'use strict';
/* Elements and figures. Text is always set as text, never read as HTML. */

const byId = (id) => document.getElementById(id);

/* el('button', {type: 'button', class: 'copy'}, 'Copy'); attributes that are null or false are
 * left out. */
function el(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const name in attributes)
    if (isGiven(attributes[name]))
      element.setAttribute(name, attributes[name] === true ? '' : attributes[name]);
  appendAll(element, children);
  return element;
}

const isGiven = (value) => value !== null && value !== undefined && value !== false;

/* These characters would reorder the text around them, so their codes are shown instead. */
const BIDI_CONTROLS = /[\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/g;
const legible = (text) => text.replace(BIDI_CONTROLS, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`);

function appendAll(element, children) {
  for (const child of children)
    if (Array.isArray(child))
      appendAll(element, child);
    else if (isGiven(child))
      element.append(typeof child === 'string' ? legible(child) : child);
}

function svg(tag, attributes, ...children) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const name in attributes)
    element.setAttribute(name, attributes[name]);
  appendAll(element, children);
  return element;
}

/* By hand, as clock() below: a browser takes longer to load its tables for this than to draw a
 * thousand tiles. */
const count = (n) => String(n).replace(/\B(?=(\d{3})+$)/g, ',');
const many = (n, one, more = one + 's') => `${count(n)} ${n === 1 ? one : more}`;

/* A span of time in the two digits or so that matter. */
function span(ms) {
  if (ms < 1000)
    return `${Math.round(ms)} ms`;
  const s = ms / 1000;
  if (s < 100)
    return `${s < 10 ? s.toFixed(1) : Math.round(s)} s`;
  if (s < 100 * 60)
    return `${Math.round(s / 60)} min`;
  return s < 48 * 3600 ? `${Math.round(s / 3600)} h` : `${Math.round(s / 86400)} days`;
}

const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];
const twoDigits = (n) => String(n).padStart(2, '0');

/* The time of day; in a film the seconds since it began. */
function clock(ms) {
  if (page.isFilm)
    return `${(ms / 1000).toFixed(1)} s`;
  const date = new Date(ms), today = new Date();
  const time = [date.getHours(), date.getMinutes(), date.getSeconds()].map(twoDigits).join(':');
  return date.toDateString() === today.toDateString() ? time : `${date.getDate()} ${months[date.getMonth()]}, ${time}`;
}

/* When what was changed can be seen. */
const afterDrawing = (then) => requestAnimationFrame(() => setTimeout(then));

/* Makes an element's children like these, and leaves alone what is so already: focus, selection
 * and what a screen reader is at survive. Listeners are on what stays, so they are few. */
function show(parent, ...children) {
  const wanted = el('div', {}, ...children);
  patch(parent, wanted);
}

function patch(old, wanted) {
  const next = [...wanted.childNodes];
  next.forEach((child, i) => {
    const there = old.childNodes[i];
    if (!there)
      old.append(child);
    else if (there.nodeType !== child.nodeType || there.nodeName !== child.nodeName)
      there.replaceWith(child);
    else if (there.nodeType === Node.TEXT_NODE)
      there.data === child.data || (there.data = child.data);
    else if (!there.isEqualNode(child)) {
      for (const name of there.getAttributeNames())
        child.hasAttribute(name) || there.removeAttribute(name);
      for (const name of child.getAttributeNames())
        there.getAttribute(name) === child.getAttribute(name) || there.setAttribute(name, child.getAttribute(name));
      patch(there, child);
    }
  });
  while (old.childNodes.length > next.length)
    old.lastChild.remove();
}

// Shows the results on the search page, and updates them while the reader types.
'use strict';

const EXCERPT_BEFORE = 60;
const EXCERPT_CHARACTERS = 200;

function element(tag, children, properties = {}) {
  const node = Object.assign(document.createElement(tag), properties);
  node.append(...children);
  return node;
}

function excerpt(indexed, patterns) {
  const text = indexed.replace(/ ([.,:;)](?: |$))|(\() /g, '$1$2'); // the index has a space at each HTML tag
  const anyWord = new RegExp(`(${patterns.join('|')})`, 'i');
  const atPhrase = text.search(phraseExpression(patterns));
  const earliest = Math.max(0, (atPhrase >= 0 ? atPhrase : text.search(anyWord)) - EXCERPT_BEFORE);
  const start = Math.max(text.lastIndexOf(' ', earliest) + 1, earliest - EXCERPT_BEFORE);
  const end = start + EXCERPT_CHARACTERS;
  const parts = text.slice(start, end).split(anyWord).map((part, i) => i % 2 ? element('mark', [part]) : part);
  return [start > 0 ? '…' : '', ...parts, end < text.length ? '…' : ''];
}

function pageResult(hits, patterns) {
  const sections = hits.map(hit => element('p', [
    element('a', [hit.title], {href: hit.location}),
    ...excerpt(hit.text, patterns),
  ]));
  return element('li', [element('h2', [hits[0].page]), ...sections]);
}

function show(query) {
  const patterns = queryPatterns(query);
  const pages = search(SECTIONS, query);
  const matches = ['No page matches', 'One page matches'][pages.length] ?? `${pages.length} pages match`;
  document.getElementById('summary').textContent =
    patterns.length > 0 ? `${matches} “${query}”.` : 'Enter a word, an option or a message.';
  document.getElementById('results').replaceChildren(...pages.map(hits => pageResult(hits, patterns)));
}

const field = document.querySelector('[name=q]');
field.value = new URLSearchParams(location.search).get('q') ?? '';
field.addEventListener('input', () => {
  history.replaceState(null, '', `?${new URLSearchParams({q: field.value})}`);
  show(field.value);
});
show(field.value);

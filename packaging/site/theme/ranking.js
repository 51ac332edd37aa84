// Ranks the sections of the manual for a query. It matches substrings, unlike MkDocs' own script, so that it
// also finds `--strict`, the parts of `maxSessionTimeout`, and Chinese text.
'use strict';

const WEIGHTS = {title: 3, page: 1.5, text: 3};
const INSIDE_WORD_WEIGHT = 0.3; // of `fsync` in `lie-fsync`
const TYPICAL_SECTION_CHARACTERS = 1500;
const SECTIONS_PER_PAGE = 3;

// One regular expression for each word. A plural also matches its singular.
function queryPatterns(query) {
  const words = query.match(/[^\s"`]+/g) ?? [];
  return words.map(word => word.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&').replace(/(\w{3}[^s])s$/i, '$1s?'));
}

function phraseExpression(patterns) {
  return new RegExp(patterns.join('[ ._-]?'), 'gi');
}

// As in BM25, each further occurrence adds less, and a long section needs more of them.
function relevance(section, expression) {
  const ofHeading = field => Math.sqrt((section[field].match(expression) ?? []).join('').length / section[field].length);
  const weight = match => /\w-?$/.test(section.text.substring(match.index - 2, match.index)) ? INSIDE_WORD_WEIGHT : 1;
  const count = [...section.text.matchAll(expression)].reduce((sum, match) => sum + weight(match), 0);
  const ofText = count / (count + 1 + section.text.length / TYPICAL_SECTION_CHARACTERS);
  return WEIGHTS.title * ofHeading('title') + WEIGHTS.page * ofHeading('page') + WEIGHTS.text * ofText;
}

// Returns the pages that have all words in one section, best first. Each page is a list of its best sections.
function search(sections, query) {
  const patterns = queryPatterns(query);
  const words = patterns.map(pattern => new RegExp(pattern, 'gi'));
  const phrase = phraseExpression(patterns);
  const pages = new Map();
  for (const section of words.length > 0 ? sections : []) {
    const ofWords = words.map(word => relevance(section, word));
    if (!ofWords.includes(0)) {
      const url = section.location.split('#')[0];
      const score = ofWords.reduce((a, b) => a + b) + words.length * relevance(section, phrase);
      pages.set(url, [...pages.get(url) ?? [], {...section, score}]);
    }
  }
  const total = hits => hits.reduce((sum, hit, rank) => sum + hit.score / (rank + 1), 0);
  return [...pages.values()]
    .map(hits => hits.sort((a, b) => b.score - a.score))
    .sort((a, b) => total(b) - total(a))
    .map(hits => hits.slice(0, SECTIONS_PER_PAGE));
}

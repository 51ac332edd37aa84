// Translation. Every text that the page shows passes through this file, and its English wording is the key of the table.
// A language is a file 2_language_NAME.js that adds itself to LANGUAGES: see sim/report/view/README.md.
'use strict';

/**
 * @typedef {(values: Record<string, string>, english: string) => string} LineRule
 * @typedef {{tag: string, words: Record<string, string>, lines: Record<string, string | LineRule>,
 *   patterns: [RegExp, string][]}} Language
 * `words` has the page's own texts, with {0} and {1} for their values, and the names of states, groups and fields.
 * `lines` has timeline sentences by code, with {name} for their values. `patterns` rewrite the other texts of a recording.
 */

/** @type {Record<string, Language>} */
const LANGUAGES = {en: {tag: 'en', words: {}, lines: {}, patterns: []}};
let language = LANGUAGES.en;
/** @type {Set<string>} the texts and timeline codes that the page has shown although the language lacks them */
const untranslated = new Set();

/** Keys come from recordings, and must not find inherited members such as `constructor`.
 * @template T @param {Record<string, T>} table @param {string} key @returns {T | undefined} */
function entryOf(table, key) {
    return Object.hasOwn(table, key) ? table[key] : undefined;
}

/** @param {string} key @param {(string | number)[]} [values] */
function translate(key, values = []) {
    const text = entryOf(language.words, key);
    if (text === undefined && language !== LANGUAGES.en) {
        untranslated.add(key);
    }
    return (text ?? key).replace(/\{(\d)\}/g, (mark, n) => String(values[n]));
}

/** A tag for the page's own texts: tr`${who} is down` has the key "{0} is down".
 * @param {TemplateStringsArray} parts @param {(string | number)[]} values */
function tr(parts, ...values) {
    return translate(parts.reduce((key, part, n) => `${key}{${n - 1}}${part}`), values);
}

/** A text of the recording, such as a state, a field or a finding. It stays as it is if the language has nothing for it.
 * @param {string} text */
function term(text) {
    return entryOf(language.words, text) ?? language.patterns.reduce((done, [pattern, by]) => done.replace(pattern, by), text);
}

/** A timeline sentence without its subject. @param {string} code @param {() => Record<string, string>} valuesOf
 * @param {string} english */
function translateLine(code, valuesOf, english) {
    const rule = entryOf(language.lines, code);
    if (rule === undefined) {
        if (code !== '' && language !== LANGUAGES.en) {
            untranslated.add(`line ${code}`);
        }
        return term(english);
    }
    const values = valuesOf();
    return typeof rule === 'function' ? rule(values, english) : rule.replace(/\{([\w-]+)\}/g, (mark, name) => entryOf(values, name) ?? '');
}

/** @type {{node: Node, english: string}[]} the texts and attributes of page.html */
const markupTexts = [];

/** Remembers the English texts of page.html. Call it before anything is added to the page. */
function collectMarkup() {
    for (const element of document.body.querySelectorAll(':not(script, noscript, h1, [translate=no])')) {
        const texts = [...element.childNodes].filter(node => node.nodeType === Node.TEXT_NODE);
        const attributes = [...element.attributes].filter(({name}) => ['title', 'aria-label'].includes(name));
        for (const node of [...texts, ...attributes]) {
            const english = (node.nodeValue ?? '').replace(/\s+/g, ' ');
            if (/[a-z]/i.test(english)) {
                markupTexts.push({node, english});
            }
        }
    }
}

/** @param {string} name a key of LANGUAGES; English is used for any other */
function setLanguage(name) {
    language = entryOf(LANGUAGES, name) ?? LANGUAGES.en;
    document.documentElement.lang = language.tag;
    for (const {node, english} of markupTexts) {
        node.nodeValue = english.replace(/\S(.*\S)?/, key => translate(key));
    }
}

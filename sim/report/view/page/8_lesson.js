// A lesson leads through a run in steps, in English or Chinese. tools/tour puts it into the page as the element `lesson`.
'use strict';

/**
 * @typedef {{en: string, zh: string}} Said
 * @typedef {{event: number, seen: number[], targets?: string[], title: Said, text: Said}} Step
 * @typedef {{title: Said, why: Said, steps: Step[], before: null | {page: string, title: Said}, after: null | {page: string, title: Said},
 *   index: string}} LessonText
 */

/** @type {Record<'back' | 'on' | 'before' | 'after' | 'index', Said>} */
const LESSON_WORDS = {back: {en: 'Previous step', zh: '上一步'}, on: {en: 'Next step', zh: '下一步'}, before: {en: 'Previous lesson', zh: '上一课'},
    after: {en: 'Next lesson', zh: '下一课'}, index: {en: 'All lessons', zh: '目录'}};

class Lesson {
    /** @param {LessonText} text @param {Page} page */
    constructor(text, page) {
        this.text = text;
        this.page = page;
        this.step = 0;
        const asked = new URLSearchParams(location.hash.slice(1)).get('lang') ?? navigator.language;
        /** @type {'en' | 'zh'} */
        this.language = asked.startsWith('zh') ? 'zh' : 'en';
        this.write();
    }

    /** Everything in the language that is chosen now. */
    write() {
        const {text, language} = this, count = text.steps.length, title = byId('sentence');
        title.textContent = document.title = text.title[language];
        title.lang = this.languageTag();
        const other = language === 'en' ? 'zh' : 'en';
        const change = () => {
            this.language = other;
            const parts = new URLSearchParams(location.hash.slice(1));
            parts.set('lang', other);
            history.replaceState(null, '', `#${parts}`);
            this.write();
            this.mark();
            this.page.useLanguage(other);
            byId('lesson-language').focus();
        };
        const steps = text.steps.map((step, n) => make('div', {}, make('h2', {}, ...withCode(language === 'zh' ?
            `第 ${n + 1} 步（共 ${count} 步） ${step.title.zh}` : `Step ${n + 1} of ${count}: ${step.title.en}`)),
        make('p', {}, ...withCode(step.text[language]))));
        const numbers = text.steps.map((step, n) =>
            make('button', {type: 'button', title: step.title[language].replace(/`(.*?)`/g, '"$1"'), click: () => this.go(n)}, String(n + 1)));
        byId('lesson-panel').lang = this.languageTag();
        byId('lesson-panel').replaceChildren(
            make('p', {id: 'lesson-why'}, ...withCode(text.why[language])),
            make('div', {class: 'others'}, ...this.links(),
                make('button', {type: 'button', id: 'lesson-language', lang: other === 'zh' ? 'zh-Hans' : 'en', click: change},
                    other === 'zh' ? '中文' : 'English')),
            make('div', {id: 'lesson-steps', 'aria-live': 'polite'}, ...steps),
            make('nav', {}, this.button('back', -1), this.button('on', 1), make('span', {id: 'lesson-numbers'}, ...numbers)));
    }

    languageTag() {
        return this.language === 'zh' ? 'zh-Hans' : 'en';
    }

    /** @param {'back' | 'on'} word @param {number} by */
    button(word, by) {
        return make('button', {type: 'button', id: `lesson-${word}`, click: () => this.go(this.step + by)}, LESSON_WORDS[word][this.language]);
    }

    links() {
        const {text, language} = this, links = [];
        for (const word of /** @type {('before' | 'after')[]} */ (['before', 'after'])) {
            const lesson = text[word];
            if (lesson) {
                links.push(make('a', {href: `${lesson.page}#lang=${language}`, title: lesson.title[language]}, LESSON_WORDS[word][language]));
            }
        }
        return [...links, make('a', {href: `${text.index}#lang=${language}`}, LESSON_WORDS.index[language])];
    }

    /** @param {number} step from 0 */
    go(step) {
        const next = this.text.steps[step], view = this.page.first;
        if (next) {
            if (this.page.second) {
                this.page.changes.leave();
            }
            this.step = step;
            this.mark();
            view.picture.showSight({words: '', focus: next.event, others: [], seen: next.seen});
            view.visit(next.event);
            this.page.highlight(next.targets ?? []);
        }
    }

    /** Shows the current step and hides the others. */
    mark() {
        [...byId('lesson-steps').children].forEach((step, n) => step.classList.toggle('now', n === this.step));
        [...byId('lesson-numbers').children].forEach((number, n) => number.setAttribute('aria-current', n === this.step ? 'step' : 'false'));
        byId('lesson-back').disabled = this.step === 0;
        byId('lesson-on').disabled = this.step === this.text.steps.length - 1;
    }
}

/** Renders text between backticks as code. @param {string} text */
function withCode(text) {
    return text.split('`').map((part, n) => n % 2 === 1 ? make('code', {}, part) : part);
}

/** @param {Page} page @returns {Lesson | null} */
function findLesson(page) {
    const text = byId('lesson')?.textContent.trim();
    return text ? new Lesson(JSON.parse(text), page) : null;
}

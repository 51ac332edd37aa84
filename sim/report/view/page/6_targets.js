// The names by which a lesson highlights elements of the cluster view. They are listed in sim/report/view/README.md.
'use strict';

class Targets {
    /** @param {string[]} names such as "entry s1 1:3". `*` matches any text within a word, and words at the end can be left out. */
    constructor(names) {
        this.names = names;
        this.patterns = names.map(name => name.trim().split(/\s+/).map(word =>
            new RegExp(`^${word.split('*').map(part => part.replace(/[^\w]/g, '\\$&')).join('.*')}$`, 's')));
    }

    /** The numbers of the targets that select an element. @param {string[][]} names those of the element, as words */
    selecting(...names) {
        return this.patterns.flatMap((pattern, n) =>
            names.some(words => pattern.length <= words.length && pattern.every((word, at) => word.test(words[at].replaceAll(' ', '-')))) ? [n] : []);
    }

    /** @param {string[][]} names */
    has(...names) {
        return this.selecting(...names).length > 0;
    }

    /** The attributes of an element with these names. @param {string[][]} names */
    mark(...names) {
        return {'data-target': names[0].map(word => word.replaceAll(' ', '-')).join(' '), 'data-lit': this.selecting(...names).join(' ')};
    }
}

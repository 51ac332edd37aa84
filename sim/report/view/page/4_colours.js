// Colours that depend on other colours.
'use strict';

/** @param {string} colour as #rrggbb */
function parts(colour) {
    return [1, 3, 5].map(at => parseInt(colour.slice(at, at + 2), 16));
}

/** From 0 to 1, as the eye sees it. @param {string} colour */
function brightness(colour) {
    const [red, green, blue] = parts(colour);
    return (red * 0.299 + green * 0.587 + blue * 0.114) / 255;
}

/** A lighter shade for dark backgrounds. @param {string} colour */
function lighter(colour) {
    return `rgb(${parts(colour).map(part => Math.round(part + (255 - part) * 0.42)).join(' ')})`;
}

/** Dark or light text, whichever can be read on this colour. @param {string} colour */
function inkOn(colour) {
    return brightness(colour) > 0.47 ? '#111' : '#fff';
}

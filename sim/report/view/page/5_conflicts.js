// The operations of a violation in the diagram, and the servers that have answered them.
'use strict';

/** Labels each operation at its end. While the violation is in view, earlier ones are labelled at the left edge.
 * @param {Picture} picture */
function drawConflicts(picture) {
    const {run, context, colours} = picture, finding = run.recording.finding, rows = run.processes.map(() => 0);
    for (const {at, client, server, text, answer} of finding?.conflicts ?? []) {
        const [lane, answerer] = [client, server].map(name => run.processes.findIndex(process => process.name === name));
        const earlier = at < picture.from, x = picture.x(at);
        if (lane < 0 || (earlier ? finding?.at ?? at : at) > picture.to) {
            continue;
        }
        if (!earlier && answerer >= 0) {
            context.fillStyle = colours.alarm;
            context.fillRect(x - 1, picture.y(answerer), 2, picture.y(lane) - picture.y(answerer));
            context.fillRect(x - 4, picture.y(answerer) - 4, 8, 8);
        }
        const parts = [(earlier ? `← ${clock(at)}: ` : '') + shorten(text, 60), answer].filter(Boolean), whole = parts.join(', ');
        const letters = Math.floor((picture.width - picture.left) / 6.7);
        for (const words of whole.length <= letters ? [whole] : parts.map(part => shorten(part, letters))) {
            picture.label(words, x + 5, picture.y(lane) + [-10, 18, 31, 44][rows[lane]++ % 4], colours.alarm, {weight: 700, force: true});
        }
    }
}

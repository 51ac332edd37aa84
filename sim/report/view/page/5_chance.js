// The likelihood of a violation, below the lanes of the diagram.
'use strict';

/** Draws the share of copies of the run that ended in the same violation, by the time at which they diverged.
 * @param {Picture} picture */
function drawChance(picture) {
    const {likelihood, finding, end} = picture.run.recording, context = picture.context, bottom = picture.height - AXIS_PX - 2;
    if (!likelihood || !picture.hasChance()) {
        return;
    }
    const full = CHANCE_PX - 16, points = [...likelihood, [finding?.at ?? end, 1, 0]];
    const line = new Path2D(), last = picture.x(points[points.length - 1][0]);
    line.moveTo(picture.x(points[0][0]), bottom);
    points.forEach(([time, share], n) => {
        line.lineTo(picture.x(time), bottom - full * (n === 0 ? share : points[n - 1][1]));
        line.lineTo(picture.x(time), bottom - full * share);
    });
    line.lineTo(last, bottom);
    context.fillStyle = picture.colours.cut;
    context.fill(line);
    context.strokeStyle = picture.colours.alarm;
    context.lineWidth = 1.5;
    context.stroke(line);
    picture.label(tr`share of runs continued from this point that end in the violation`, picture.left + 5, bottom - full - 7,
        picture.colours.alarm, {size: 10.5});
    let told = -1;
    for (const [time, share] of points) {
        if (Math.abs(share - told) >= 0.15 && time >= picture.from && time <= picture.to) {
            told = share;
            picture.label(`${Math.round(share * 100)} %`, picture.x(time) + 4, bottom - Math.max(full * share - 7, 7), picture.colours.ink, {size: 10.5});
        }
    }
}

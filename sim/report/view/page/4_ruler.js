// Maps times to positions ("places") in the diagram. Idle periods are shortened: an idle minute is as wide as a few messages.
'use strict';

const TYPICAL_US = 500;

/** @typedef {{time: number, place: number, slope: number, quiet: boolean}} Stretch   from here on, `slope` places a microsecond */

class Ruler {
    /** @param {Run[]} runs a period is idle only if it is idle in all runs @param {boolean} even do not shorten anything */
    constructor(runs, even) {
        /** @type {Stretch[]} */
        this.stretches = [{time: 0, place: 0, slope: 1, quiet: false}];
        this.last = 0;
        const typical = this.typical = typicalTransit(runs[0]), least = typical * 5, end = Math.max(...runs.map(run => run.end));
        const next = runs.map(() => 0);
        let time = 0;
        while (time < end && !even) {
            let soonest = end;
            runs.forEach((run, n) => {
                while (next[n] < run.count && run.time[next[n]] <= time) {
                    next[n]++;
                }
                soonest = next[n] < run.count ? Math.min(soonest, run.time[next[n]]) : soonest;
            });
            if (soonest - time > least) {
                const begin = this.place(time), width = typical * (1.5 + 0.3 * Math.log((soonest - time) / least));
                this.stretches.push({time, place: begin, slope: width / (soonest - time), quiet: true},
                    {time: soonest, place: begin + width, slope: 1, quiet: false});
                this.last = this.stretches.length - 1;
            }
            time = soonest;
        }
        this.end = this.place(end);
        this.shortens = this.stretches.length > 1;
    }

    /** The stretch in which a time or a place lies. @param {'time' | 'place'} what @param {number} value */
    find(what, value) {
        const all = this.stretches, here = all[this.last], after = all[this.last + 1];
        if (value >= here[what] && (!after || value < after[what])) {
            return here;
        }
        let low = 0, high = all.length;
        while (high - low > 1) {
            const middle = (low + high) >> 1;
            if (all[middle][what] <= value) {
                low = middle;
            } else {
                high = middle;
            }
        }
        this.last = low;
        return all[low];
    }

    /** @param {number} time */
    place(time) {
        const stretch = this.find('time', time);
        return stretch.place + (time - stretch.time) * stretch.slope;
    }

    /** @param {number} place */
    time(place) {
        const stretch = this.find('place', place);
        return stretch.time + (place - stretch.place) / stretch.slope;
    }
}

/** The median latency of the first messages of the run. @param {Run} run */
function typicalTransit(run) {
    const some = [];
    for (let i = 0; i < run.count && some.length < 501; i++) {
        if (run.kind[i] === SENT && run.d[i] > 0) {
            some.push(run.d[i]);
        }
    }
    return some.sort((x, y) => x - y)[some.length >> 1] ?? TYPICAL_US;
}

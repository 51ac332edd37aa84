// Mouse and touch input on the diagram: click to select, drag to pan, and pinch or Ctrl with the wheel to zoom.
'use strict';

/** @param {HTMLCanvasElement} canvas @param {() => View | null} viewOf returns the view that the canvas currently shows */
function listenToPointer(canvas, viewOf) {
    const tip = byId('tip');
    /** @type {Map<number, {x: number, y: number}>} */
    const down = new Map();
    let moved = 0;

    canvas.addEventListener('pointerdown', event => {
        canvas.setPointerCapture(event.pointerId);
        down.set(event.pointerId, {x: event.offsetX, y: event.offsetY});
        moved = 0;
    });
    canvas.addEventListener('pointermove', event => {
        const old = down.get(event.pointerId), view = viewOf();
        if (!view) {
            return;
        }
        const picture = view.picture;
        if (!old) {
            showTip(view, event);
            return;
        }
        const other = [...down].find(([id]) => id !== event.pointerId)?.[1];
        moved += Math.abs(event.offsetX - old.x) + Math.abs(event.offsetY - old.y);
        if (other && Math.abs(event.offsetX - other.x) > 10) {
            view.zoom(Math.abs(old.x - other.x) / Math.abs(event.offsetX - other.x), picture.placeAt(other.x));
        } else if (moved > 5) {
            const by = picture.placeAt(old.x) - picture.placeAt(event.offsetX);
            view.showPlaces(picture.begin + by, picture.begin + by + picture.span);
        }
        down.set(event.pointerId, {x: event.offsetX, y: event.offsetY});
    });
    canvas.addEventListener('pointerup', event => {
        const view = viewOf();
        if (down.delete(event.pointerId) && moved <= 5 && view) {
            const hit = view.picture.hit(event.offsetX, event.offsetY, view.look);
            view.visit(hit !== NONE ? hit : view.picture.eventAt(view.picture.placeAt(event.offsetX)));
        }
    });
    canvas.addEventListener('pointercancel', event => down.delete(event.pointerId));
    canvas.addEventListener('pointerleave', () => tip.hidden = true);
    canvas.addEventListener('wheel', event => {
        const view = viewOf();
        if (!view) {
            return;
        }
        const picture = view.picture;
        if (event.ctrlKey || event.metaKey) {
            event.preventDefault();
            view.zoom(2 ** (Math.max(-60, Math.min(60, event.deltaY)) / 60), picture.placeAt(event.offsetX));
        } else if (event.deltaX !== 0 || event.shiftKey) {
            event.preventDefault();
            const by = (event.deltaX || event.deltaY) / picture.width * picture.span;
            view.showPlaces(picture.begin + by, picture.begin + by + picture.span);
        }
    }, {passive: false});
}

/** Shows a tooltip for the event under the pointer. @param {View} view @param {PointerEvent} event */
function showTip(view, event) {
    const tip = byId('tip'), hit = view.picture.hit(event.offsetX, event.offsetY, view.look);
    tip.hidden = hit === NONE;
    if (hit !== NONE) {
        tip.textContent = `${timeWords(view.run.time[hit])}: ${eventWords(view.run, hit)}`;
        tip.style.left = `${view.picture.canvas.offsetLeft + Math.min(event.offsetX + 12, view.picture.width - 220)}px`;
        tip.style.top = `${view.picture.canvas.offsetTop + event.offsetY + 14}px`;
    }
}

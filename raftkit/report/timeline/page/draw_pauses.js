/**
 * Pauses at slow places: a line on top of the server's bar, for as long as one of its threads is held.
 */

import { placedNumbers } from "./draw_story.js";
import { textBox } from "./label_room.js";
import { BAR } from "./layout.js";
import { font, widthOf } from "./pen.js";

/** @typedef {import("./draw.js").Scene} Scene */

/** @param {Scene} scene */
export function drawPauses(scene) {
  const { ink, layout, theme, model, pause } = scene;
  for (const server of scene.filter.servers) {
    const top = layout.y(server) - BAR;
    for (const span of model.spans.held[server] ?? []) {
      if (span.to < layout.view.from || span.from > layout.view.to) continue;
      const left = Math.max(layout.x(span.from), layout.left);
      const width = Math.max(Math.min(layout.x(span.to), layout.width) - left, 1);
      ink.fillStyle = theme.colours.accent;
      ink.globalAlpha = 0.3;
      ink.fillRect(left, top - 4, width, 3);
      ink.globalAlpha = 1;
      if (span.event + 1 !== pause?.trace_line) continue;
      drawBracket(scene, left, width, top);
      drawLabel(scene, pause.lines.length ? `paused at ${pause.lines[0]}` : "paused", server, left, top);
    }
  }
}

/** It marks the pause that the failure needs. @param {Scene} scene @param {number} left @param {number} width @param {number} top */
function drawBracket({ ink, layout, theme }, left, width, top) {
  ink.fillStyle = theme.colours.bad;
  ink.fillRect(left, top - 15, width, 2);
  if (left > layout.left) ink.fillRect(left, top - 15, 2, 15);
  if (left + width < layout.width) ink.fillRect(left + width - 2, top - 15, 2, 15);
}

/** @param {Scene} scene @param {string} text @param {number} server @param {number} left @param {number} top */
function drawLabel(scene, text, server, left, top) {
  const { ink, layout, theme } = scene;
  const numbers = placedNumbers(scene).get(server) ?? [];
  font(scene, 10.5, "600");
  const width = widthOf(ink, text) + 6;
  const start = freePlace(layout, numbers, left, width);
  scene.labels.reserve(textBox(start, width, top - 21));
  ink.fillStyle = theme.colours.paper;
  ink.fillRect(start, top - 28, width, 13);
  ink.fillStyle = theme.colours.bad;
  ink.textAlign = "left";
  ink.fillText(text, start + 3, top - 21);
}

/**
 * Where a label is in view and no number covers it, as near to ``wanted`` as can be, and rather to its right.
 * A pause mostly begins at a numbered moment, such as the arrival of the last vote.
 * @param {Scene["layout"]} layout
 * @param {{at: number, half: number}[]} numbers
 * @param {number} wanted
 * @param {number} width
 */
function freePlace(layout, numbers, wanted, width) {
  const taken = numbers.map(({ at, half }) => ({ from: at - half, to: at + half }));
  const toTheRight = taken.map(({ to }) => Math.ceil(to)).filter((start) => start > wanted);
  const toTheLeft = [...taken.map(({ from }) => from), layout.width].map((end) => Math.floor(end - width));
  /** @param {number} start */
  const isFree = (start) =>
    start >= layout.left &&
    start + width <= layout.width &&
    taken.every(({ from, to }) => to <= start || from >= start + width);
  return [wanted, ...toTheRight, ...toTheLeft.toReversed()].find(isFree) ?? wanted;
}

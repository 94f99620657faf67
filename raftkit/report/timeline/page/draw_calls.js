/**
 * The lanes of clerks: a bar for each call, from its beginning to its return. Those of the failure are marked.
 */

import { textBox } from "./label_room.js";
import { BAR } from "./layout.js";
import { eachInView, fitting, font, widthOf } from "./pen.js";

/** @typedef {import("./draw.js").Scene} Scene */
/** @typedef {import("./spans.js").CallSpan} CallSpan */

/** @param {Scene} scene */
export function drawCalls(scene) {
  const { filter, layout, model, ink, theme } = scene;
  font(scene, 11);
  ink.textAlign = "left";
  for (const clerk of filter.clerks) {
    const calls = model.spans.calls[clerk - model.servers];
    const y = layout.y(clerk);
    eachInView(scene, calls, (_, left, right) => {
      ink.fillStyle = theme.colours.step;
      ink.fillRect(left, y - BAR, right - left, 2 * BAR);
      ink.strokeStyle = theme.colours["step-edge"];
      ink.strokeRect(left + 0.5, y - BAR + 0.5, right - left, 2 * BAR - 1);
    });
    eachInView(scene, calls.filter((call) => filter.marked.has(call.operation)), (call, left, right) => mark(scene, call, left, right, y));
    ink.fillStyle = theme.colours.ink;
    eachInView(scene, calls, (call, left, right) => {
      const start = Math.max(left, layout.left) + 4;
      const text = filter.marked.has(call.operation) ? "" : fitting(ink, call.text, right - start - 2);
      if (text && scene.labels.take(textBox(start, widthOf(ink, text), y))) ink.fillText(text, start, y + 0.5);
    });
  }
}

/** The text of a short call stands beside its bar. @param {Scene} scene @param {CallSpan} call @param {number} left @param {number} right @param {number} y */
function mark({ ink, layout, labels, theme: { colours } }, call, left, right, y) {
  const width = widthOf(ink, call.text) + 8;
  const inside = Math.max(left, layout.left);
  const places = [...(inside + width <= right ? [inside] : []), ...(right + width < layout.width ? [right + 1] : []), left - width >= layout.left ? left - width : inside];
  const start = places.find((place) => labels.take(textBox(place, width, y)));
  ink.fillStyle = colours.paper;
  if (start !== undefined) ink.fillRect(Math.min(left, start), y - BAR, Math.max(right, start + width) - Math.min(left, start), 2 * BAR);
  ink.fillStyle = ink.strokeStyle = colours.bad;
  ink.lineWidth = 2;
  ink.strokeRect(left, y - BAR, Math.max(right - left, 2), 2 * BAR);
  ink.lineWidth = 1;
  if (start !== undefined) ink.fillText(call.text, start + 4, y + 0.5);
}

/**
 * The picked field below each server’s bar: a triangle at each change, and a band with the value until the next one.
 */

import { textBox } from "./label_room.js";
import { fitting, font } from "./pen.js";

/** @typedef {import("./draw.js").Scene} Scene */
/** @typedef {import("./fields.js").FieldMark} FieldMark */

const HEIGHT = 14;
/** Half the width of a triangle. */
const POINT = 4;

/** @param {Scene} scene */
export function drawField(scene) {
  const { field, layout } = scene;
  font(scene, 11, "600");
  scene.ink.textAlign = "left";
  for (const [server, marks] of field?.lanes ?? []) {
    if (layout.laneY.has(server)) drawLane(scene, marks, middle(scene, server));
  }
}

/** No label may lie under a band. @param {Scene} scene */
export function reserveField(scene) {
  for (const [server] of scene.field?.lanes ?? []) scene.labels.reserve(textBox(0, scene.layout.width, middle(scene, server), HEIGHT));
}

/**
 * The change whose value is drawn at a point.
 * @param {Scene} scene @param {number} x @param {number} y
 * @returns {import("./fields.js").Change | null}
 */
export function changeAt(scene, x, y) {
  const { field, layout, model } = scene;
  if (!field || x < layout.left || y < layout.lanesY || x > layout.x(model.end) + POINT) return null;
  const lane = field.lanes.find(([server]) => Math.abs(y - middle(scene, server)) <= HEIGHT / 2);
  const mark = lane?.[1].findLast(([at]) => layout.x(at) <= x + POINT);
  return lane && mark?.[2] ? { name: field.name, server: lane[0], mark } : null;
}

/** The height of a server’s band. @param {Scene} scene @param {number} server */
function middle({ layout }, server) {
  return layout.y(server) + Math.min(layout.half(server) - HEIGHT / 2, 34);
}

/** @param {Scene} scene @param {FieldMark[]} marks @param {number} y */
function drawLane({ ink, layout, theme, model }, marks, y) {
  marks.forEach(([at, , value], position) => {
    const x = layout.x(at);
    const left = Math.max(x, layout.left);
    const right = Math.min(layout.x(marks[position + 1]?.[0] ?? model.end), layout.width);
    if (!value || right < left) return;
    ink.fillStyle = theme.colours.surface;
    ink.fillRect(left, y - HEIGHT / 2, right - left, HEIGHT);
    ink.fillStyle = theme.colours.accent;
    ink.fillRect(left, y + HEIGHT / 2 - 1, right - left, 1);
    // The last value often comes just before the end of the run, so its text may reach beyond that.
    const room = (position === marks.length - 1 ? layout.width : right) - left - 2 * POINT - 3;
    ink.fillText(fitting(ink, value, room), left + POINT + 3, y);
    if (x < layout.left) return;
    ink.beginPath();
    ink.moveTo(x, y - POINT);
    ink.lineTo(x + POINT, y + HEIGHT / 2);
    ink.lineTo(x - POINT, y + HEIGHT / 2);
    ink.fill();
  });
}

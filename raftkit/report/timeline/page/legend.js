/**
 * What lines, bars and marks mean, in a row below the timeline.
 */

import { byId, el } from "./dom.js";

/** @typedef {import("./app.js").App} App */

const ROLES = ["leader", "candidate", "follower"];
const MOST_METHODS = 6;
/** Shown only if the run has such an event. */
const OPTIONAL_MARKS = [["change_asked", "▼", "change_members()"], ["read_began", "▽", "read begins"], ["read_ended", "•", "read ends"]];

/** @param {App} app */
export function setUpLegend(app) {
  const { spans, methods, kinds } = app.model;
  const faults = [
    spans.cut.some((list) => list.length) ? "disconnected" : "",
    spans.down.some((list) => list.length > 1) ? "crashed" : "",
    spans.held.some((list) => list.length) ? "paused" : "",
  ].filter(Boolean);
  const swatches = [...ROLES, ...faults].map((name) => item(el("i", { class: `swatch ${name}` }), name));
  const lines = methods.list.slice(0, MOST_METHODS).map((name, number) => {
    const line = el("i", { class: "line" });
    const paint = () => void (line.style.color = app.theme.method(name, number));
    paint();
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", paint);
    return item(line, name);
  });
  const marks = [["▼", "start()"], ["▽", "start() refused"], ["○", "state read"], ["▪", "log line"], ["•", "applied"], ["✕", "lost"]];
  const signs = marks.map(([sign, name]) => item(el("i", { class: name === "lost" ? "sign lost" : "sign" }, sign), name));
  for (const [kind, sign, name] of OPTIONAL_MARKS) {
    if (kinds.list.includes(kind)) signs.push(item(el("i", { class: "sign optional" }, sign), name));
  }
  const duplicates = app.model.messages.arrows.some((arrow) => arrow.isDuplicate) ? [item(el("i", { class: "line duplicate" }), "duplicate")] : [];
  byId("legend").replaceChildren(...swatches, ...lines, item(el("i", { class: "line reply" }), "reply"), ...duplicates, ...signs);
}

/** @param {HTMLElement} picture @param {string} text */
function item(picture, text) {
  return el("li", {}, picture, text);
}

/**
 * What the numbers on the lanes mean. The list stays beside the drawing, whichever tab of the panel is open.
 */

import { byId, el } from "./dom.js";
import { copyText } from "./panel_failure.js";
import { micros, visible } from "./text.js";

/** @typedef {import("./app.js").App} App */
/** @typedef {import("./flags.js").Flag} Flag */

/** @param {App} app */
export function setUpStory(app) {
  const { moments = [], copy_reply: reply } = app.result.failure?.explanation ?? {};
  if (!moments.length) return;
  /** @type {Map<Flag, HTMLElement>} */
  const rows = new Map();
  const list = byId("story-list");
  for (const [number, { text }] of moments.entries()) {
    const flag = app.flags.find(({ what, label }) => what === "moment" && label === String(number + 1));
    const row = el("li", {}, flag ? momentButton(app, flag, text) : visible(text));
    if (flag) rows.set(flag, row);
    list.append(row);
  }
  if (reply) list.append(el("li", {}, copyText(reply)));
  byId("story").hidden = false;
  followView(app, list, rows);
}

/** @param {App} app @param {Flag} flag @param {string} text */
function momentButton(app, flag, text) {
  const words = el("span", {}, visible(text), " ", el("span", { class: "time" }, `(${micros(flag.at)}\u00a0s)`));
  return el("button", { type: "button", onclick: () => app.select(flag.event) }, el("b", {}, flag.label), words);
}

/**
 * Fills the discs of the numbers that are in the drawing now, and scrolls a long list to them.
 * @param {App} app @param {HTMLElement} list @param {Map<Flag, HTMLElement>} rows
 */
function followView(app, list, rows) {
  /** @type {HTMLElement | undefined} */
  let scrolledTo;
  app.onFrame.push(({ view }) => {
    for (const [{ at }, row] of rows) row.classList.toggle("in-view", view.from <= at && at <= view.to);
    const first = [...rows.values()].find((row) => row.classList.contains("in-view"));
    // A row that the reader has just clicked must not move away.
    if (first && first !== scrolledTo && !list.contains(document.activeElement)) list.scrollTop = first.offsetTop;
    scrolledTo = first;
  });
}

/**
 * When chance decided the failure: what `raftkit replay --when-decided` found, each event a way into the timeline.
 */

import { el } from "./dom.js";
import { micros, visible } from "./text.js";

/** @typedef {import("./app.js").App} App */

/** @param {App} app */
export function decidedSection(app) {
  const { decided } = app.result;
  if (!decided?.steps.length) return null;
  const items = decided.steps.map(({ text, line }) => {
    const event = line - 1;
    if (event < 0 || event >= app.model.count) return el("li", { class: "rate" }, visible(text));
    const time = el("span", { class: "time" }, micros(app.model.at[event]));
    return el("li", {}, el("button", { type: "button", onclick: () => app.select(event) }, time, el("span", {}, visible(text))));
  });
  return el("section", { id: "decided" },
    el("h3", {}, "when the failure became likely"),
    el("ol", { class: "around" }, ...items),
    el("p", {}, visible(decided.note)));
}

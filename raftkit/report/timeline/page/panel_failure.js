/**
 * What the answer leaves out: expected and observed, the place in the test, and the rule.
 */

import { decidedSection } from "./decided.js";
import { el } from "./dom.js";
import { moment, visible, visibleLines } from "./text.js";

/** @typedef {import("./app.js").App} App */

/**
 * @param {App} app
 * @returns {HTMLElement[]}
 */
export function failureContent(app) {
  const { result, verdict } = app;
  const failure = result.failure;
  const where = failure?.where;
  const explanation = failure?.explanation;
  const seen = [
    row("expected", failure?.expected),
    row("observed", failure?.observed),
    where ? row("seen in the test", `${where.test}${where.step ? `, step ${where.step}` : ""}, t = ${moment(where.at_ns)}\n${where.suite}:${where.line}`) : null,
  ];
  const help = [
    row("hint", explanation?.look),
    row(explanation?.source ? visible(explanation.source) : "rule", explanation?.rule),
  ];
  return /** @type {HTMLElement[]} */ ([
    failure ? null : el("h2", { class: "kind" }, verdict.verdict),
    failure ? null : el("p", { class: "summary" }, visible(verdict.reason)),
    el("dl", { class: "rows" }, ...seen.flat()),
    failure?.details ? details(failure.details) : null,
    decidedSection(app),
    pastOnly(app),
    el("dl", { class: "rows" }, ...help.flat()),
    result.repeat && !failure ? copyable(visible(result.repeat), result.repeat_needs) : null,
    ...(result.warnings ?? []).map((text) => el("p", { class: "warning" }, `warning: ${visible(text)}`)),
  ].filter((part) => part !== null));
}

/** @param {string} label @param {string | undefined} text */
function row(label, text) {
  return text ? [el("dt", {}, label), el("dd", {}, visibleLines(text))] : [];
}

/** What was tried after the run. @param {import("./load.js").CopyReply} reply */
export function copyText({ server, text }) {
  return `tested on a clone of S${server}: ${visible(text)}`;
}

/** Dims the rest. @param {App} app */
function pastOnly(app) {
  const { past, model } = app;
  if (!past.count) return null;
  const input = el("input", { type: "checkbox", id: "past-only", onchange: () => app.showPastOnly(input.checked) });
  app.onPast.push(() => { input.checked = past.isOn; });
  const count = `${past.count.toLocaleString("en")} of ${model.count.toLocaleString("en")}`;
  return el("label", { class: "past" }, input, el("span", {}, "Only events that could have influenced the failure"), el("small", {}, count));
}

/** A command with a button that copies it. @param {string} command @param {string} [note] */
export function copyable(command, note) {
  const button = el("button", { type: "button", onclick: () => copy(command, button) }, "Copy");
  return el("div", { class: "repeat" }, el("h3", {}, "repeat"), el("pre", { tabindex: 0 }, command), button,
    note ? el("p", {}, visible(note)) : null);
}

/** @param {string} text @param {HTMLElement} button */
async function copy(text, button) {
  try {
    await navigator.clipboard.writeText(text);
    button.textContent = "Copied";
  } catch { // not allowed from a file in some browsers: select it, so that Ctrl+C does
    const pre = button.previousElementSibling;
    if (pre) getSelection()?.selectAllChildren(pre);
    button.textContent = "Selected";
  }
}

/** @param {string} text */
function details(text) {
  return el("div", { class: "details" }, el("h3", {}, "details"), el("pre", { tabindex: 0 }, visibleLines(text)));
}

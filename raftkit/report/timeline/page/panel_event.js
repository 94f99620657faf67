/**
 * The selected event: what it is, what it changed, its message's way, what each server is at that moment, what happened
 * around it, and its record in full.
 */

import { lowerBound } from "./columns.js";
import { el } from "./dom.js";
import { changes, logEnd, roleName } from "./states.js";
import { duration, micros, moment, visible, visibleLines } from "./text.js";

/** @typedef {import("./app.js").App} App */
/** @typedef {import("./states.js").ServerState} ServerState */

const AROUND = 5;
const HINT = "You see the whole run. Click an event, or press n for the first one. The wheel zooms, / searches, ? shows all keys.";
const STAGES = /** @type {Record<string, string>} */ ({
  rpc_sent: "sent", rpc_delivered: "arrives", rpc_replied: "reply leaves", rpc_delayed: "delayed", rpc_duplicated: "duplicated",
  rpc_dropped: "lost", rpc_answered: "answered", rpc_failed: "failed",
});

/**
 * @param {App} app
 * @returns {HTMLElement[]}
 */
export function eventContent(app) {
  const { model, selected } = app;
  if (selected < 0) return [el("p", { class: "hint" }, HINT)];
  const record = model.record(selected);
  const parts = [
    el("p", { class: "when" }, `${moment(model.at[selected])}  ·  ${visible(record.event)}  ·  line ${selected + 1} of the trace`),
    el("h2", {}, model.sentence(selected)),
    app.logs ? null : changed(app), // both are inferred from messages, and the logs show the true fields
    journey(app),
    app.logs ? null : servers(app),
    around(app),
    el("h3", {}, "record"),
    el("pre", { tabindex: 0, class: "record" }, visibleLines(JSON.stringify(record, null, 2))),
  ];
  return /** @type {HTMLElement[]} */ (parts.filter((part) => part !== null));
}

/** @param {App} app */
function changed({ model, selected, states }) {
  const found = changes(model.statesAt(selected - 1), states);
  if (!found.length) return null;
  const items = found.map(({ server, what, was, is }) =>
    el("li", {}, el("b", {}, `S${server}`), ` ${what} `, el("s", {}, was), " → ", el("strong", {}, is)));
  return section("changed", el("ul", { class: "changes" }, ...items));
}

/** @param {App} app */
function journey(app) {
  const { model, selected } = app;
  const events = model.journey(selected);
  if (!events.length) return null;
  const start = model.at[events[0]];
  const steps = events.map((event) => {
    const name = model.kinds.list[model.kind[event]];
    const after = event === events[0] ? moment(start) : `+${duration(model.at[event] - start)}`;
    const stage = name === "rpc_replied" && model.record(event).copy ? "handled; the reply is not sent" : STAGES[name] ?? name;
    return el("li", {}, link(app, event, stage, after));
  });
  return section(model.isOfDuplicate(selected) ? "duplicated message" : "message", el("ol", { class: "journey" }, ...steps));
}

/** @param {App} app */
function servers({ model, states, selected }) {
  const own = model.lane[selected];
  const heads = ["", "role", "term", "votes", "log ends", "commit", "applied"];
  const rows = states.map((state, server) =>
    el("tr", server === own ? { class: "own" } : {},
      el("th", { scope: "row" }, `S${server}`),
      el("td", { class: `role ${state.role}` }, roleName(state), state.role !== "down" && !state.connected ? " (cut off)" : ""),
      el("td", {}, String(state.term ?? "–")),
      el("td", {}, votes(state)),
      el("td", { title: logText(state) }, logEnd(state)),
      el("td", {}, String(state.commit)),
      el("td", {}, String(state.applied))));
  const table = el("table", { class: "states" },
    el("thead", {}, el("tr", {}, ...heads.map((head) => el("th", { scope: "col" }, head)))),
    el("tbody", {}, ...rows));
  const log = states[own]?.tail.length
    ? el("p", { class: "tail" }, el("b", {}, `the last known entries of S${own}: `), logText(states[own]))
    : null;
  const uses = [...new Set(states.map((state) => state.members).filter(Boolean))].map((members) => {
    const users = states.flatMap((state, server) => (state.members === members ? [`S${server}`] : []));
    return el("p", { class: "tail" }, el("b", {}, `${users.join(" ")}: `), members);
  });
  return section("servers at this moment", el("div", { class: "scroll", tabindex: 0, role: "group", "aria-label": "Servers at this moment" }, table), ...uses, log,
    el("p", { class: "tail" }, "Inferred from the messages so far, assuming that each server follows Figure 2."));
}

/** @param {ServerState} state */
function votes(state) {
  if (state.votes.length) return state.votes.map((server) => `S${server}`).join(" ");
  return state.votedFor === null ? "–" : `→ S${state.votedFor}`;
}

/** @param {ServerState} state */
function logText(state) {
  return state.tail.map(([index, term, command]) => `${index}:T${term} ${visible(command)}`.trim()).join("   ");
}

/** @param {App} app */
function around(app) {
  const { model, filter, selected } = app;
  const middle = lowerBound(filter.events, selected);
  const near = [...filter.events.slice(Math.max(middle - AROUND, 0), middle + AROUND + 1)];
  const items = near.map((event) => el("li", {}, link(app, event, model.sentence(event), micros(model.at[event]))));
  return section("events before and after", el("ol", { class: "around" }, ...items));
}

/** @param {App} app @param {number} event @param {string} text @param {string} time */
function link(app, event, text, time) {
  const button = el("button", { type: "button", onclick: () => app.select(event) }, el("span", { class: "time" }, time), el("span", {}, text));
  if (event === app.selected) button.setAttribute("aria-current", "true");
  return button;
}

/** @param {string} title @param {...(HTMLElement | null)} content */
function section(title, ...content) {
  return el("section", {}, el("h3", {}, title), ...content);
}

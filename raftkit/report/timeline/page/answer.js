/**
 * The answer: what broke and why in a few sentences, and the few events that tell it, one below the other, so that
 * messages of the same millisecond can be told apart.
 */

import { byId, el } from "./dom.js";
import { pickField } from "./fields.js";
import { nameOf } from "./names.js";
import { copyable, copyText } from "./panel_failure.js";
import { duration, micros, moment, visible } from "./text.js";

/** @typedef {import("./app.js").App} App */
/** @typedef {import("./messages.js").Arrow} Arrow */

/** More lanes are drawn only for servers that have a part in it. */
const MOST_LANES = 7;
/** Of a story that does not say which of its moments matter. */
const LAST_MOMENTS = 6;
/** A message that takes longer is late. */
const USUAL_WAY_NS = 5e6;
/** What is in view around an event: so much that a message leans. */
const AROUND_NS = 1e6;
/** Pixels: the next lines often show what the marked one has done. */
const BELOW_MARKED_LINE = 40;
/** As in style.css. */
const SMALL_SCREEN = "(max-width: 820px)";

/** @param {App} app */
export function setUpAnswer(app) {
  const { failure } = app.result;
  if (!failure || !app.failure) return;
  const rows = keyEvents(app);
  byId("answer-head").replaceChildren(el("b", {}, visible(app.result.blame?.title ?? failure.kind)), " ", visible(failure.summary));
  byId("answer-body").replaceChildren(reason(app));
  if (rows.length) document.querySelector("main")?.after(diagram(app, rows));
  byId("answer").hidden = false;
  // On a small screen the panel is below the drawing, but the answer still comes first.
  const small = matchMedia(SMALL_SCREEN);
  const place = () => (small.matches ? document.querySelector("main") : byId("page-failure"))?.prepend(byId("answer"));
  small.addEventListener("change", place);
  place();
  // The panel has a size only while its tab is shown.
  new ResizeObserver(revealMarkedLine).observe(byId("page-failure"));
}

/** Scrolls the listing, and then the panel if that is not enough. ``scrollIntoView`` would also move the page on a phone. */
function revealMarkedLine() {
  const marked = document.querySelector(".reason > .source [aria-current]");
  if (!marked) return;
  const panel = byId("page-failure");
  for (const box of [marked.parentElement, panel]) {
    const [line, room] = [marked.getBoundingClientRect(), box.getBoundingClientRect()];
    const bottom = Math.min(room.bottom, panel.getBoundingClientRect().bottom);
    const hidden = line.bottom + BELOW_MARKED_LINE - bottom;
    if (hidden > 0) box.scrollTop += Math.min(hidden, line.top - room.top);
  }
}

/** @param {App} app */
function reason({ result }) {
  const { answer, failure, repeat } = result;
  const cause = answer?.text || failure?.explanation?.broken_by || failure?.observed;
  return el("div", { class: "reason" },
    ...(result.service?.rows ?? []).flatMap(([label, text]) => part(label, el("p", {}, visible(text)))),
    ...part("cause", answer?.no_cause && el("p", { class: "cause" }, answer.no_cause)),
    ...part("what was seen", answer?.seen && el("p", {}, visible(answer.seen))),
    ...part(answer?.label === "seen" ? "what was seen" : answer?.label === "hint" ? "hint" : "cause", cause && el("p", { class: "cause" }, visible(cause))),
    ...part("hint", answer?.hint && el("p", {}, visible(answer.hint))),
    ...source(result),
    ...part("evidence", failure?.witness && el("p", {}, visible(failure.witness))),
    ...part("where threads wait", result.service?.waits.length ? el("pre", { class: "code" }, result.service.waits.map((line) => visible(line)).join("\n")) : undefined),
    ...part("Raft or service", result.blame && el("p", {}, visible(result.blame.text))),
    ...part("when the failure became likely", result.decided && el("p", {}, visible(`${result.decided.finding} ${result.decided.note}`))),
    ...part("in your code", !answer?.source?.length && answer?.code ? el("p", { class: "code" }, visible(answer.code)) : undefined),
    ...part("crash", failure?.crash && el("p", {}, visible(failure.crash))),
    ...part("pause", failure?.pause && el("p", {}, visible(failure.pause.text))),
    ...part("note", failure?.watch_note && el("p", {}, visible(failure.watch_note))),
    ...part("try", failure?.advice && el("p", {}, visible(failure.advice))),
    ...fields(result),
    ...part("setup", result.drawn && el("p", {}, visible(result.drawn))),
    ...(answer?.findings ?? []).flatMap(finding),
    ...part("also seen", answer?.also_seen && el("p", {}, visible(answer.also_seen.join(". ")))),
    repeat ? copyable(visible(repeat), result.repeat_needs) : null);
}

/** The lines around the wrong step with their values. @param {import("./load.js").Result} result */
function source(result) {
  const { answer } = result;
  if (!answer?.source?.length) return [];
  return [
    el("h3", {}, "in your code"), el("p", { class: "code" }, visible(answer.code)), sourceTable(answer.source),
    ...part("in the stack", answer.stack && el("p", { class: "code" }, visible(answer.stack))),
  ];
}

/** Another mistake of the run. @param {import("./load.js").Finding} found */
function finding(found) {
  return part("finding, possibly unrelated to this failure", el("div", {},
    el("p", {}, visible(found.text)), el("p", { class: "code" }, visible(found.code)), sourceTable(found.source),
    found.advice ? el("p", {}, visible(`Try: ${found.advice}`)) : null));
}

/** @param {import("./load.js").SourceRow[]} lines */
function sourceTable(lines) {
  const rows = lines.map(({ number, text, values, is_blamed: isBlamed, is_skipped: isSkipped }) => (number === null
    ? el("tr", { class: "between" }, el("td"), el("td", { colspan: 2 }, text))
    : el("tr", isBlamed ? { "aria-current": "true" } : isSkipped ? { class: "skipped" } : {},
      el("th", { scope: "row" }, String(number)), el("td", {}, text), el("td", {}, el("div", {}, values)))));
  return el("table", { class: "source" }, ...rows);
}

/** The facts about fields. One of a server leads to all changes of that field. @param {import("./load.js").Result} result */
function fields({ answer, failure }) {
  const facts = (answer?.fields ?? []).map((text, number) => {
    const { name = "", server = null } = failure?.fields?.[number] ?? {};
    if (server === null) return el("p", { class: "code fact" }, text);
    const onclick = () => {
      pickField(name);
      byId("stage").scrollIntoView({ block: "nearest" });
    };
    return el("button", { type: "button", class: "code fact", title: "Show its changes on the lanes", onclick }, text);
  });
  return part("fields", facts.length ? el("div", {}, ...facts) : undefined);
}

/** @param {string} title @param {HTMLElement | string | undefined} content */
function part(title, content) {
  return content ? [el("h3", {}, title), content] : [];
}

/** The numbers of the events that tell it. @param {App} app */
function keyEvents({ model, result }) {
  const explanation = result.failure?.explanation;
  const lines = explanation?.key_lines?.length
    ? explanation.key_lines
    : (explanation?.moments ?? []).map(({ line }) => line).filter(Boolean).slice(-LAST_MOMENTS);
  return lines.map((line) => Number(line) - 1).filter((event) => event >= 0 && event < model.count);
}

/** @param {App} app @param {number[]} events */
function diagram(app, events) {
  const { model, result } = app;
  const copied = result.failure?.explanation?.copy_reply;
  const arrows = events.map((event) => arrowOf(app, event));
  const involved = new Set(events.flatMap((event, row) => [model.lane[event], arrows[row]?.from ?? -1, arrows[row]?.to ?? -1]).concat(copied ? [copied.server, copied.peer] : []));
  const all = Array.from({ length: model.servers + model.clerks }, (_, server) => server);
  const servers = all.length <= MOST_LANES ? all : all.filter((server) => involved.has(server));
  const names = lanes(servers, nameOf);
  const rows = events.map((event, row) => el("li", {}, step(app, servers, event, arrows[row])));
  const causeLine = result.failure?.explanation?.cause_line ?? 0;
  rows.splice(events.filter((event) => event < causeLine).length, 0, ...innerStep(app, servers));
  return el("div", { class: "told" },
    el("h2", {}, "Key events"),
    el("div", { class: "row names", "aria-hidden": "true" }, names),
    el("ol", {}, ...rows, copyStep(app, servers)));
}

/** @param {App} app @param {number[]} servers @param {number} event @param {Arrow | undefined} message */
function step(app, servers, event, message) {
  const { model, result } = app;
  const explanation = result.failure?.explanation;
  const isCause = event + 1 === explanation?.cause_line && !explanation.copy_reply && (explanation.cause_ns ?? null) === null;
  const found = explanation?.moments?.find(({ line }) => line === event + 1);
  const told = found?.text;
  // A text about a message says itself that this is a duplicate.
  const isAboutServer = told && !found.is_about_message;
  const arrow = isAboutServer ? undefined : message;
  const drawn = lanes(servers, () => "");
  drawn.append(arrow ? line(servers, arrow) : dot(servers, model.lane[event]));
  return el("button", { type: "button", class: isCause ? "row wrong" : "row", onclick: () => show(app, event, message) },
    drawn,
    el("span", { class: "time" }, micros(model.at[event])),
    el("span", { class: "text" },
      told ? visible(told) : model.sentence(event),
      arrow && !arrow.isDuplicate ? way(arrow, model.at[event]) : null,
      isAboutServer && message?.isDuplicate ? el("em", {}, ` (a duplicate of the request sent at ${moment(message.leaves)})`) : null,
      ...(isCause ? [" ", wrongHere()] : [])));
}

/** A wrong step that is no event, such as a write to a field. @param {App} app @param {number[]} servers */
function innerStep(app, servers) {
  const { cause_ns: at = null, servers: [server] = [] } = app.result.failure?.explanation ?? {};
  if (at === null || server === undefined) return [];
  const drawn = lanes(servers, () => "");
  drawn.append(dot(servers, server));
  return [el("li", {}, el("button", { type: "button", class: "row wrong", onclick: () => app.showCause() },
    drawn,
    el("span", { class: "time" }, micros(at)),
    el("span", { class: "text" }, `code running on ${nameOf(server)} `, wrongHere())))];
}

/** What a copy of a server answered after the run: the timeline does not have it. @param {App} app @param {number[]} servers */
function copyStep({ result }, servers) {
  const reply = result.failure?.explanation?.copy_reply;
  if (!reply) return null;
  const { server: from, peer: to } = reply;
  const drawn = lanes(servers, () => "");
  drawn.append(line(servers, { from, to, isReply: true, isLost: false, isDuplicate: false }));
  return el("li", {}, el("div", { class: "row wrong" },
    drawn,
    el("span", { class: "time" }, "after the run"),
    el("span", { class: "text" }, copyText(reply), " ", wrongHere())));
}

function wrongHere() {
  return el("strong", {}, "← it went wrong here");
}

/** Goes to an event in the logs and the timeline. @param {App} app @param {number} event @param {Arrow | undefined} arrow */
function show(app, event, arrow) {
  app.look(event, AROUND_NS + (arrow ? arrow.arrives - arrow.leaves : 0));
  (app.logs ? byId("logs") : app.canvas).scrollIntoView({ block: "nearest" });
}

/** The request or the reply that an event is about. @param {App} app @param {number} event @returns {Arrow | undefined} */
function arrowOf({ model }, event) {
  const message = model.messages.list[model.message[event]];
  if (!message) return undefined;
  if (message.duplicated >= 0) return model.messages.arrows.find((arrow) => arrow.event === message.duplicated);
  const leaves = event === message.delivered ? message.sent : event === message.answered ? message.replied : event;
  return model.messages.arrows.find((arrow) => arrow.event === leaves);
}

/** What is unusual about a message's way. @param {Arrow} arrow @param {number} at  The time of the event. */
function way({ isLost, isPending, leaves, arrives, to }, at) {
  if (isLost) return el("em", {}, ` (the message to ${nameOf(to)} was lost)`);
  if (isPending) return el("em", {}, " (had not arrived at the end of the test)");
  if (arrives - leaves <= USUAL_WAY_NS) return null;
  return el("em", {}, at === arrives ? ` (sent ${duration(arrives - leaves)} earlier)` : ` (arrives ${duration(arrives - leaves)} later)`);
}

// -- the picture of a row: a line down for each server, and an arrow or a dot

/** @param {number[]} servers @param {(server: number) => string} text */
function lanes(servers, text) {
  const element = el("span", { class: "lanes", "aria-hidden": "true" }, ...servers.map((server) => el("i", {}, text(server))));
  element.style.setProperty("--lanes", String(servers.length));
  return element;
}

/** @param {number[]} servers @param {Pick<Arrow, "from" | "to" | "isReply" | "isLost" | "isDuplicate">} arrow */
function line(servers, { from, to, isReply, isLost, isDuplicate }) {
  const [start, end] = [servers.indexOf(from), servers.indexOf(to)];
  const names = ["arrow", end < start ? "back" : "on", isReply ? "reply" : "", isLost ? "lost" : "", isDuplicate ? "duplicate" : ""];
  return placed(el("b", { class: names.filter(Boolean).join(" ") }), Math.min(start, end), Math.abs(end - start));
}

/** @param {number[]} servers @param {number} server */
function dot(servers, server) {
  return placed(el("b", { class: server < 0 ? "everywhere" : "dot" }), Math.max(servers.indexOf(server), 0), 0);
}

/** @param {HTMLElement} element @param {number} lane @param {number} span */
function placed(element, lane, span) {
  element.style.setProperty("--lane", String(lane));
  element.style.setProperty("--span", String(span));
  return element;
}

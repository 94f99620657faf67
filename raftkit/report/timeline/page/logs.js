/**
 * The servers' own fields and logs at the moment that the reader picks. Only an instrumented run has them.
 *
 * Fields change between the events of the trace. So a moment is a position in the list of states, and selecting an
 * event moves that position.
 */

import { lowerBound } from "./columns.js";
import { byId, el } from "./dom.js";
import { logsLegend, logsTable } from "./logs_table.js";
import { moment } from "./text.js";

/** @typedef {import("./app.js").App} App */

/**
 * The fields of a server, as ``ServerState`` in ``raftkit/explain/instrumented/field_changes.py``. One that was not found is missing.
 * @typedef {object} RecordedState
 * @property {number} server
 * @property {number} line
 * @property {number} at_ns
 * @property {string} [role]
 * @property {number} [term]
 * @property {number} [vote]
 * @property {number} [snapshot_index]
 * @property {number} [snapshot_term]
 * @property {[number, number][]} [log]
 * @property {number} [commit_index]
 * @property {number} [last_applied]
 * @property {Record<number, number>} [next_index]
 * @property {Record<number, number>} [match_index]
 */

/** A change so soon after an event is shown with it, and one so recent is highlighted. */
const SAME_MOMENT_NS = 1e6;

export class Logs {
  /** @param {App} app @param {RecordedState[]} states */
  constructor(app, states) {
    this.app = app;
    this.states = states;
    this.lines = states.map((state) => state.line);
    this.times = states.map((state) => state.at_ns);
    /** For each server, the positions of its states. @type {number[][]} */
    this.positions = Array.from({ length: app.model.servers }, () => []);
    states.forEach((state, position) => this.positions[state.server]?.push(position));
    /** The fields that were found. */
    this.found = new Set(states.flatMap(Object.keys));
    this.causeLine = app.result.failure?.explanation?.cause_line ?? 0;
    this.causeTime = app.result.failure?.explanation?.cause_ns ?? null;
    /** How many states are in the past just after the wrong step. */
    this.causeCount = Math.min(lowerBound(this.lines, this.causeLine + 1), lowerBound(this.times, (this.causeTime ?? Infinity) + 1));
    /** How many of the states are in the past. */
    this.count = states.length;
    this.slider = /** @type {HTMLInputElement} */ (byId("logs-slider"));
    this.setUp();
  }

  /** Goes to the next or the previous change. @param {1 | -1} direction */
  step(direction) {
    this.goTo(this.count + direction);
  }

  /** @private */
  setUp() {
    const { app, slider } = this;
    byId("logs").hidden = false;
    byId("logs-cause").hidden = !this.causeLine;
    if (app.result.answer?.label === "hint") byId("logs-cause").textContent = "Hint";
    byId("logs-cause").addEventListener("click", () => app.showCause());
    byId("logs-previous").addEventListener("click", () => this.step(-1));
    byId("logs-next").addEventListener("click", () => this.step(1));
    byId("logs-legend").replaceChildren(...logsLegend(this.found));
    slider.max = String(this.states.length);
    slider.addEventListener("input", () => this.goTo(slider.valueAsNumber));
    addEventListener("resize", () => this.draw());
    app.onSelect.push(() => this.followSelection());
  }

  /** @private @param {number} count */
  goTo(count) {
    if (count < 0 || count > this.states.length) return;
    this.app.select(Math.min(Math.max((this.lines[count - 1] ?? 0) - 1, 0), this.app.model.count - 1));
    this.count = count;
    this.draw(this.states[count - 1]);
  }

  /** @private */
  followSelection() {
    const { model, selected } = this.app;
    const line = selected < 0 ? model.count : selected + 1;
    const [before, after] = [lowerBound(this.lines, line), lowerBound(this.lines, line + 1)];
    const soon = selected < 0 ? after : line === this.causeLine ? this.causeCount : lowerBound(this.times, model.at[selected] + SAME_MOMENT_NS);
    this.count = Math.min(Math.max(soon, before), after);
    this.draw();
  }

  /** Each server's last state among the first ``count``. @private @param {number} count */
  statesAt(count) {
    return this.positions.map((own) => this.states[own[lowerBound(own, count) - 1]]);
  }

  /** @private @param {RecordedState} [change]  The change that the reader has stepped to. */
  draw(change) {
    const { model, selected, states: inferred } = this.app;
    const isWrongStep = this.causeLine > 0 && selected + 1 === this.causeLine && this.count === this.causeCount;
    const stepAt = isWrongStep ? this.causeTime : null;
    const at = stepAt ?? Math.max(selected < 0 ? model.end : model.at[selected], this.times[this.count - 1] ?? 0);
    byId("logs-time").replaceChildren(
      el("b", {}, moment(at)),
      isWrongStep ? el("strong", {}, this.app.result.answer?.label === "hint" ? "at the time of the hint" : "after the first violation") : "",
      selected < 0 ? "at the end of the run" : change ? `S${change.server} changes; the last event: ${model.sentence(selected)}` : `${stepAt === null ? "" : "the last event before it: "}${model.sentence(selected)}`);
    this.slider.value = String(this.count);
    this.slider.setAttribute("aria-valuetext", moment(at));
    const before = this.statesAt(Math.min(lowerBound(this.times, at - SAME_MOMENT_NS), this.count));
    const rows = this.statesAt(this.count).map((state, server) => ({
      state: state ?? { server, line: 0, at_ns: 0 },
      before: before[server],
      isOwn: server === (change ? change.server : model.lane[selected]),
      isCutOff: inferred[server]?.connected === false,
    }));
    const box = byId("logs-table");
    box.replaceChildren(logsTable(rows, this.found, box.clientWidth));
  }
}

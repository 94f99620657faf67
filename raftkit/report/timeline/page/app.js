/**
 * The page's one state: what is in view, what is selected, what is shown. Whoever changes it says so, and a frame is
 * drawn when the browser is ready for one.
 */

import { draw } from "./draw.js";
import { Filter } from "./filter.js";
import { flagsOf, verdictOf } from "./flags.js";
import { LabelRoom } from "./label_room.js";
import { Layout } from "./layout.js";
import { Overview } from "./overview.js";
import { Past } from "./past.js";
import { Search } from "./search.js";
import { moment } from "./text.js";
import { Theme } from "./theme.js";
import { View } from "./view.js";
import { byId } from "./dom.js";
import { lowerBound } from "./columns.js";

/** @typedef {import("./model.js").Model} Model */
/** @typedef {import("./load.js").Result} Result */
/** @typedef {import("./filter.js").Criterion} Criterion */

/** What is shown before a failure, and behind it. */
const BEFORE_FAILURE_NS = 200e6;
const AFTER_FAILURE_NS = 22e6;
/** What happened so close to the wrong step is shown with it: a little more than from one heartbeat to the next. */
const AROUND_CAUSE_NS = 120e6;
const BEFORE_LONE_STEP_NS = 500e6;
/** The least that is shown beside it: so much that a message leans. */
const LEAST_AROUND_NS = 1e6;

export class App {
  /** @param {Model} model @param {Result} result @param {Uint8Array} past */
  constructor(model, result, past) {
    this.model = model;
    this.result = result;
    this.verdict = verdictOf(model, result);
    this.flags = flagsOf(model, result);
    this.failure = this.flags.find((flag) => flag.what === "failure");
    this.filter = new Filter(model, new Set(result.operations));
    this.past = new Past(model, past);
    this.search = new Search(model, result.failure?.explanation?.moments ?? []);
    this.view = new View(model.end);
    this.theme = new Theme();
    this.selected = -1;
    /** @type {import("./states.js").ServerState[]} At the selected event. */
    this.states = [];
    /** @type {import("./logs.js").Logs | null} Only an instrumented run has them. */
    this.logs = null;
    /** @type {import("./fields.js").Field | null} The field whose changes are on the lanes. */
    this.field = null;
    this.scroll = 0;
    this.canvas = /** @type {HTMLCanvasElement} */ (byId("plot"));
    /** @private */
    this.ink = /** @type {CanvasRenderingContext2D} */ (this.canvas.getContext("2d"));
    this.overview = new Overview(this, /** @type {HTMLCanvasElement} */ (byId("overview")));
    /** @type {((app: App) => void)[]} Called when another event is selected. */
    this.onSelect = [];
    /** @type {((app: App) => void)[]} Called when the failure's past is shown alone, or no longer. */
    this.onPast = [];
    /** @type {((app: App) => void)[]} Called when a frame has been drawn. */
    this.onFrame = [];
    /** @private */
    this.isFrameDue = false;
    this.scale = 1;
    const sizes = new ResizeObserver(() => this.resize());
    sizes.observe(byId("stage"));
    for (const id of ["field-note", "legend"]) sizes.observe(byId(id)); // they take their room from the lanes
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.retheme());
  }

  /** Asks for a frame. */
  changed() {
    if (this.isFrameDue) return;
    this.isFrameDue = true;
    requestAnimationFrame(() => this.frame());
  }

  /** What a layer or a hit test needs, now. @returns {import("./draw.js").Scene} */
  scene() {
    const { ink, theme, model, filter, past, search, flags, selected, states, field, view } = this;
    const layout = new Layout(this.canvas.clientWidth, this.canvas.clientHeight, filter, view, this.scroll);
    this.scroll = layout.scroll;
    return { ink, layout, labels: new LabelRoom(), theme, model, filter, past, search, flags, selected, states, field, pause: this.result.failure?.pause ?? null };
  }

  /**
   * Makes an event the selected one.
   * @param {number} event  -1 selects none.
   * @param {{reveal?: boolean}} [options]  Whether to move it into view.
   */
  select(event, { reveal = true } = {}) {
    if (event < -1 || event >= this.model.count) return;
    this.selected = event;
    this.states = event < 0 ? [] : this.model.statesAt(event);
    for (const listener of this.onSelect) listener(this);
    if (event >= 0) {
      if (reveal) this.reveal(event); // only now: the logs have been drawn, and have taken their room from the lanes
      byId("live").textContent = `${moment(this.model.at[event])}: ${this.model.sentence(event)}`;
    }
    this.changed();
  }

  /** The next or the previous event that the filter shows and that is not dimmed. @param {1 | -1} direction */
  step(direction) {
    const events = this.past.isOn ? this.filter.events.filter((event) => !this.past.dims(event)) : this.filter.events;
    const here = this.selected >= 0 ? this.selected : lowerBound(this.model.at, this.view.from) - 0.5;
    const position = direction > 0 ? lowerBound(events, here + 0.5) : lowerBound(events, here) - 1;
    if (position >= 0 && position < events.length) this.select(events[position]);
  }

  /** The message's next event, and from its last to its first again. */
  follow() {
    const journey = this.model.journey(this.selected);
    if (journey.length) this.select(journey[(journey.indexOf(this.selected) + 1) % journey.length]);
  }

  /** Selects an event, with so much time around it. @param {number} event @param {number} span */
  look(event, span) {
    const at = this.model.at[event];
    this.view.show(at - span, at + span);
    this.select(event);
  }

  /** The wrong step and the messages that tell it; the failure where no step is known to be wrong. */
  showCause() {
    const { cause_line: line = 0, key_lines: lines = [], cause_ns: stepAt } = this.result.failure?.explanation ?? {};
    const calls = this.model.spans.calls.flat().filter((call) => this.filter.marked.has(call.operation));
    if (calls.length) {
      const [from, to] = [Math.min(...calls.map((call) => call.from)), Math.min(Math.max(...calls.map((call) => call.to)), this.model.end)];
      this.view.show(from - (to - from) / 8, to + (to - from) / 4);
      const clerks = this.model.spans.calls.filter((own) => own.some((call) => calls.includes(call)));
      this.select((line || lines.at(-1) || 0) - 1, { reveal: false });
      this.scroll = this.scene().layout.scrollToClerks(clerks.length);
      return;
    }
    if (!(line > 0 && line <= this.model.count)) {
      this.showFailure();
      return;
    }
    const at = this.model.at[line - 1];
    // A stale read is wrong only because of what happened before it began.
    const reach = this.model.record(line - 1).event === "read_ended" ? Infinity : AROUND_CAUSE_NS;
    const close = [line, ...lines].map((each) => this.model.at[each - 1]).filter((each) => Math.abs(each - at) < reach);
    const pause = this.result.failure?.pause?.trace_line ?? 0;
    if (pause > 0 && pause <= this.model.count) close.push(this.model.at[pause - 1]);
    // A wrong step with no key event shortly before it would leave the drawing empty. Then the last moments before it help.
    const before = this.flags.filter((flag) => flag.what === "moment" && flag.at < at && at - flag.at < BEFORE_LONE_STEP_NS);
    if (Math.min(...close) === at) close.push(...before.map((flag) => flag.at));
    const [first, last] = [Math.min(...close), Math.max(...close, stepAt ?? 0)];
    const room = Math.max((last - first) / 4, LEAST_AROUND_NS);
    this.view.show(first - room, last + room);
    this.select(line - 1);
  }

  showFailure() {
    if (!this.failure) return;
    const { at, event } = this.failure;
    this.view.show(at - BEFORE_FAILURE_NS, at + AFTER_FAILURE_NS);
    this.select(event, { reveal: false });
  }

  /** Dims what could not have influenced the failure, or no longer. @param {boolean} isOn */
  showPastOnly(isOn) {
    if (!this.past.count) return;
    this.past.isOn = isOn;
    for (const listener of this.onPast) listener(this);
    this.changed();
  }

  /** @param {Criterion} criterion @param {number} number @param {boolean} isShown */
  setFilter(criterion, number, isShown) {
    this.filter.set(criterion, number, isShown);
    this.refiltered();
  }

  clearFilter() {
    this.filter.clear();
    this.refiltered();
  }

  /** @private */
  refiltered() {
    this.overview.forget();
    this.changed();
  }

  /** Into view, in time and, where lanes scroll, in height. @private @param {number} event */
  reveal(event) {
    this.view.reveal(this.model.at[event]);
    const { layout } = this.scene();
    const y = layout.y(this.model.lane[event]);
    if (this.model.lane[event] < 0 || !layout.scrollable) return;
    const half = layout.laneHeight / 2;
    if (y - half < layout.lanesY) this.scroll -= layout.lanesY - (y - half);
    else if (y + half > layout.height) this.scroll += y + half - layout.height;
  }

  /** @private */
  frame() {
    this.isFrameDue = false;
    this.ink.setTransform(this.scale, 0, 0, this.scale, 0, 0);
    const scene = this.scene();
    draw(scene);
    // Where all lanes fit, a finger that moves up or down scrolls the page, as anywhere else on it.
    this.canvas.style.touchAction = scene.layout.scrollable ? "none" : "pan-y";
    this.overview.draw();
    for (const listener of this.onFrame) listener(this);
  }

  /** @private */
  resize() {
    this.scale = window.devicePixelRatio || 1;
    for (const canvas of [this.canvas, this.overview.canvas]) {
      canvas.width = Math.max(Math.round(canvas.clientWidth * this.scale), 1);
      canvas.height = Math.max(Math.round(canvas.clientHeight * this.scale), 1);
    }
    this.overview.forget();
    this.isFrameDue = true;
    this.frame(); // at once: a canvas that was resized is empty
  }

  /** @private */
  retheme() {
    this.theme = new Theme();
    this.overview.forget();
    this.changed();
  }
}

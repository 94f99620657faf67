/**
 * Reads what the page carries, and puts the parts together.
 */

import { setUpAnswer } from "./answer.js";
import { App } from "./app.js";
import { lowerBound } from "./columns.js";
import { byId, el } from "./dom.js";
import { setUpFields } from "./fields.js";
import { setUpFilter } from "./filter_box.js";
import { keysHelp, listenToKeys, showAll, zoom } from "./keys.js";
import { setUpLegend } from "./legend.js";
import { readFields, readPast, readReading, readResult, readStates, readTrace } from "./load.js";
import { Logs } from "./logs.js";
import { Model } from "./model.js";
import { Panel } from "./panel.js";
import { listenToPointer } from "./pointer.js";
import { setUpSearch } from "./search_box.js";
import { setUpStory } from "./story.js";
import { duration, plural, visible } from "./text.js";

const BUTTON_ZOOM = 2;
const ADDRESS_WAIT_MS = 250;
const AROUND_LINK_NS = 100e6;

async function start() {
  const result = readResult();
  const model = new Model(await readTrace(), await readReading());
  placeWrongStep(model, result);
  const app = new App(model, result, await readPast());
  head(app);
  const states = await readStates();
  if (states.length) app.logs = new Logs(app, states);
  const panel = new Panel(app);
  setUpFilter(app);
  setUpFields(app, await readFields());
  setUpSearch(app);
  setUpLegend(app);
  setUpAnswer(app);
  setUpStory(app);
  setUpButtons(app, panel);
  listenToPointer(app, byId("tip"));
  listenToKeys(app);
  app.onSelect.push(() => panel.onSelected());
  followAddress(app, panel);
  Object.assign(window, { timeline: app }); // for the console, and for tests
  performance.mark("ready");
  document.body.dataset.ready = "true";
}

/**
 * A wrong step that is no event has a time, and the line of the event before it. Some results give a line that is far
 * too early; then the time decides.
 * @param {Model} model @param {import("./load.js").Result} result
 */
function placeWrongStep(model, result) {
  const explanation = result.failure?.explanation;
  const { cause_line: given = 0, cause_ns: at = null, key_lines: keys = [] } = explanation ?? {};
  if (!explanation || !given || at === null || lowerBound(model.at, at) <= given) return;
  const line = lowerBound(model.at, at + 1);
  const keysAtThatTime = keys.filter((each) => model.at[each - 1] === at);
  explanation.cause_line = keysAtThatTime[0] ?? line;
  explanation.key_lines = keys.filter((each) => each !== given);
}

/** @param {App} app */
function head({ model, result, verdict }) {
  const { began } = model;
  byId("name").textContent = visible(result.id ?? began.test);
  const badge = byId("verdict");
  badge.textContent = verdict.verdict;
  badge.classList.add(verdict.isGood ? "good" : "bad");
  byId("facts").textContent = [
    `seed ${began.seed}`, plural(model.servers, "server"), model.clerks && plural(model.clerks, "clerk"), duration(model.end), plural(model.count, "event"), result.title && visible(result.title),
  ].filter(Boolean).join("  ·  ");
}

/**
 * Keeps the address and the selection in step, so that what one looks at can be sent to somebody.
 * @param {App} app @param {Panel} panel
 */
function followAddress(app, panel) {
  let timer = 0;
  app.onSelect.push(() => {
    clearTimeout(timer); // browsers refuse to change the address too often in a row
    timer = setTimeout(() => history.replaceState(null, "", app.selected >= 0 ? `#line=${app.selected + 1}` : "#"), ADDRESS_WAIT_MS);
  });
  const open = () => {
    showAddress(app, panel);
    clearTimeout(timer); // this selection came from the address, so Back must find that unchanged
  };
  addEventListener("hashchange", open);
  open();
}

/**
 * ``report.html#line=1180`` shows that line of the trace. Any other address shows what led to the failure, or the whole run.
 * @param {App} app @param {Panel} panel
 */
function showAddress(app, panel) {
  const line = Number(/^#line=(\d+)$/.exec(location.hash)?.[1] ?? 0);
  if (line >= 1 && line <= app.model.count) {
    app.look(line - 1, AROUND_LINK_NS);
    panel.show("event");
  } else if (app.failure) {
    app.showCause();
    panel.show("failure");
  } else {
    showAll(app);
    app.select(-1);
  }
}

/** @param {App} app @param {Panel} panel */
function setUpButtons(app, panel) {
  const help = /** @type {HTMLDialogElement} */ (byId("help"));
  byId("help-keys").replaceChildren(keysHelp());
  byId("help-button").addEventListener("click", () => help.showModal());
  byId("zoom-in").addEventListener("click", () => zoom(app, 1 / BUTTON_ZOOM));
  byId("zoom-out").addEventListener("click", () => zoom(app, BUTTON_ZOOM));
  byId("zoom-all").addEventListener("click", () => showAll(app));
  const toFailure = byId("to-failure");
  toFailure.hidden = !app.failure;
  toFailure.addEventListener("click", () => {
    app.showFailure();
    if (app.failure) panel.show("failure");
  });
}

start().catch((error) => {
  document.body.replaceChildren(el("p", { class: "broken" }, `This page cannot be shown: ${visible(error)}. It needs a browser of 2023 or later.`));
  throw error;
});

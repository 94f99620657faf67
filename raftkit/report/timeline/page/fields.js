/**
 * The menu of the servers’ fields, and the line below the lanes that tells about the field that was picked.
 */

import { byId, el } from "./dom.js";
import { moment } from "./text.js";

/** @typedef {import("./app.js").App} App */

/**
 * Time, line of the trace, the value from then on, and the change in words. A crash and the end of the recording have
 * no value. The texts are escaped already, in ``raftkit/report/timeline/_embedded_data.py``.
 * @typedef {[number, number, string, string]} FieldMark
 */

/** @typedef {{name: string, lanes: [number, FieldMark[]][], notes: string[]}} Field */
/** @typedef {{name: string, server: number, mark: FieldMark}} Change */

/** @param {App} app @param {Field[]} fields */
export function setUpFields(app, fields) {
  const menu = /** @type {HTMLSelectElement} */ (byId("field"));
  menu.hidden = !fields.length;
  menu.replaceChildren(el("option", {}, "Field…"), ...fields.map(({ name }) => el("option", {}, name)));
  menu.addEventListener("change", () => {
    app.field = fields[menu.selectedIndex - 1] ?? null;
    tell(app, `The values of ${app.field?.name} are below each lane; ▲ is a change. Point at a value or click it to see its line.`);
    app.changed();
  });
}

/** Shows a field on the lanes, as if it had been picked. ``nextIndex[2]`` picks the whole list. @param {string} name */
export function pickField(name) {
  const menu = /** @type {HTMLSelectElement} */ (byId("field"));
  const paths = [name, name.replace(/\[\d+\]$/, ""), name.replace(/\[\d+\]/, "[]")];
  const names = [...menu.options].map(({ text }) => text);
  menu.selectedIndex = paths.map((path) => names.indexOf(path)).find((position) => position > 0) ?? 0;
  menu.dispatchEvent(new Event("change"));
}

/** @param {Change} change */
export function changeSentence({ name, server, mark: [at, , , text] }) {
  return `${moment(at)}   S${server} ${name}: ${text}`;
}

/** Selects the last event before a change, and says where it was made. @param {App} app @param {Change} change */
export function showChange(app, change) {
  app.select(change.mark[1] - 1, { reveal: false });
  tell(app, changeSentence(change));
}

/** @param {App} app @param {string} text */
function tell({ field }, text) {
  const note = byId("field-note");
  note.hidden = !field;
  note.textContent = field ? [text, ...field.notes].join(" ") : "";
}

/**
 * Asks the command for its state once a second, and shows it. `live_page.py` serves that state.
 */

const EVERY_MS = 1000;
const PATIENCE_MS = 10000; // a suspended command accepts a request, and never answers it
const byId = (id) => document.getElementById(id);
const drawn = new Map(); // the items of each list; an item stays, so that the focus and a selected command stay, too

function el(tag, name, ...children) { // text goes in as text, always
  const element = document.createElement(tag);
  if (name) element.className = name;
  element.append(...children);
  return element;
}

function number(value, what, name) {
  return el("span", name, el("b", "", value.toLocaleString("en")), ` ${what}`);
}

function plural(count, word) {
  return count === 1 ? word : `${word}s`;
}

function time(seconds) {
  if (seconds < 90) return `${Math.ceil(seconds)} s left`;
  return seconds < 5400 ? `${Math.round(seconds / 60)} min left` : `${(seconds / 3600).toFixed(1)} h left`;
}

// The line of an excerpt that has a mark, such as "> 57".
const MARKED_LINE = /^\s*[>!] +\d/;

function reportRow({ label, lines, is_listing: isListing }) {
  const listed = lines.map((line) => (MARKED_LINE.test(line) ? el("mark", "", `${line}\n`) : `${line}\n`));
  return [el("dt", "", label), el("dd", "", isListing ? el("pre", "", ...listed) : lines.join(" "))];
}

function commandRow([name, command]) {
  return command ? [el("dt", "", name), el("dd", "", el("code", "", command))] : [];
}

function problem({ title, repeat, picture, rows, commands }, isOver) {
  const item = el("li", "", el("b"), el("div", "", el("p", "", title), el("p", "where")));
  if (picture !== null && !isOver) {
    const link = el("a", "", "Timeline");
    link.href = `picture/${picture}`;
    link.target = "_blank";
    link.rel = "noopener";
    link.setAttribute("aria-label", `Timeline of ${title}`);
    item.append(link);
  }
  item.append(el("dl", "", ...rows.flatMap(reportRow), ...Object.entries({ repeat, ...commands }).flatMap(commandRow)));
  return item;
}

function testRow(test) {
  const cell = (value, name = "") => el("td", name, test.runs ? value.toLocaleString("en") : "·");
  const row = el("tr", test.runs ? "" : "waiting", el("th", "", test.name), cell(test.runs), cell(test.failed));
  row.append(cell(test.inconclusive, "open"), cell(test.rate));
  row.append(cell(test.mean_seconds.toFixed(1)), cell(test.slowest_seconds.toFixed(1)));
  row.classList.toggle("failed", test.failed > 0);
  return row;
}

function drawTests(tests) {
  const hasOpen = tests.some((test) => test.inconclusive);
  byId("tests").hidden = !tests.length;
  byId("tests").classList.toggle("has-open", hasOpen);
  byId("counts").replaceChildren(...tests.map(testRow));
}

// A text that has not changed is left alone, so that it stays selected.
function showText(id, text) {
  const element = byId(id);
  element.hidden = !text;
  if (element.textContent !== text) element.textContent = text;
}

function statusText(progress, isOver) {
  if (progress.is_final) return "The session has ended.";
  if (isOver) return "This page is out of date: the command has ended or does not answer, and has sent no final counts.";
  if (progress.is_explaining) return "The runs have ended. raftkit now looks for the causes and their lines.";
  if (progress.title === undefined) return "The session has just begun.";
  return progress.seconds_left === null ? "" : time(progress.seconds_left);
}

function draw(progress, isOver) {
  const { title, done, total, failed, problems, checked, findings } = progress;
  const isStale = isOver && !progress.is_final;
  document.body.classList.toggle("stale", isStale);
  showText("note", statusText(progress, isOver));
  if (title === undefined) return;
  byId("results").hidden = !(progress.folder && (isOver || progress.is_final));
  showText("folder", progress.folder ?? "");
  const found = findings.length;
  document.title = `${failed ? `${failed} failed, ` : ""}${found ? `${found} ${plural(found, "finding")}, ` : ""}${done} done – raftkit`;
  if (isStale) document.title = `Out of date: ${document.title}`;
  byId("title").textContent = title;
  const bar = byId("bar");
  if (total === null && !progress.is_final) bar.removeAttribute("value");
  else Object.assign(bar, { max: total || done || 1, value: done });
  byId("numbers").replaceChildren(number(done, total === null ? "runs" : `of ${total.toLocaleString("en")} runs`), number(failed, "failed", failed ? "failed" : ""));
  const checkedRuns = `${checked.toLocaleString("en")} ${plural(checked, "checked run")}`;
  if (checked) byId("numbers").append(number(found, `${plural(found, "finding")} in ${checkedRuns}`, found ? "found" : ""));
  showText("notes", progress.notes.join("\n"));
  showText("pace", progress.pace);
  showText("verdict", progress.verdict);
  byId("verdict").dataset.word = progress.verdict;
  drawTests(progress.tests);
  byId("reports").hidden = !(problems.length || found);
  byId("head").hidden = !problems.length;
  drawProblems(byId("problems"), problems, isOver);
  byId("extra-runs").hidden = !found;
  drawProblems(byId("findings"), findings, isOver);
}

function drawProblems(list, problems, isOver) {
  const focused = document.activeElement;
  const selection = getSelection();
  const { anchorNode, anchorOffset, focusNode, focusOffset } = selection;
  const before = drawn.get(list) ?? new Map();
  const items = new Map();
  drawn.set(list, items);
  problems.forEach((one, place) => {
    let key = JSON.stringify([one.title, one.repeat, one.picture, one.rows, one.commands, isOver]);
    while (items.has(key)) key += "+"; // two that look alike
    const item = before.get(key) ?? problem(one, isOver);
    items.set(key, item);
    item.querySelector("b").textContent = `${one.count.toLocaleString("en")} ×`;
    item.querySelector(".where").textContent = one.where;
    if (list.children[place] !== item) list.insertBefore(item, list.children[place] ?? null);
  });
  while (list.children.length > problems.length) list.lastChild.remove();
  // An item that moves loses both.
  if (focused.isConnected && focused !== document.activeElement) focused.focus();
  if (anchorNode?.isConnected && anchorNode !== selection.anchorNode) selection.setBaseAndExtent(anchorNode, anchorOffset, focusNode, focusOffset);
}

let last = {};
async function look() {
  try {
    const answer = await fetch("state", { cache: "no-store", signal: AbortSignal.timeout(PATIENCE_MS) });
    const { is_over, progress } = await answer.json();
    last = progress;
    draw(progress, is_over);
    if (is_over) return;
  } catch {
    // The command may have ended while this tab slept, or been killed. It may also come back, so keep asking.
    draw(last, true);
    if (last.is_final) return;
  }
  setTimeout(look, EVERY_MS);
}
look();

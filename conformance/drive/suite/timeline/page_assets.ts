/**
 * The style and the script of a timeline's page. They are texts, so that saving a failure needs no bundler.
 *
 * @module
 */

/** The style sheet. */
export const STYLE = `
body { margin: 0; font: 14px/1.4 system-ui, sans-serif; color: #1c2128; background: #fff; }
main { display: flex; flex-direction: column; gap: 8px; box-sizing: border-box; min-height: 100vh; padding: 12px 16px; }
h1 { margin: 0; font-size: 18px; overflow-wrap: anywhere; }
h2 { margin: 0 0 4px; font-size: 13px; }
.argument { margin: 0; padding-left: 18px; overflow-wrap: anywhere; }
.tools, .legend { display: flex; flex-wrap: wrap; gap: 6px; align-items: center; margin: 0; }
.legend { margin-left: auto; font-size: 12px; }
.legend i { padding: 0 6px; font-style: normal; }
button { padding: 3px 10px; font: inherit; }
#view { overflow-x: scroll; border: 1px solid #c9d1d9; }
#lanes { position: relative; overflow: clip; cursor: crosshair; }
#axis, .lane { position: relative; height: 20px; font-size: 11px; }
#axis span { position: absolute; padding-left: 3px; border-left: 1px solid #8c959f; white-space: nowrap; }
.lane { height: 62px; border-top: 1px solid #c9d1d9; }
.lane b { position: sticky; left: 0; z-index: 2; display: inline-block; margin-top: 44px; padding: 0 6px; font-size: 13px; pointer-events: none; color: #fff; background: #1c2128; }
.bar { position: absolute; box-sizing: border-box; min-width: 3px; height: 16px; overflow: clip; text-indent: 3px; white-space: nowrap; }
.bar.writer { top: 2px; }
.bar.fault { top: 19px; border-right: 1px solid #fff; }
.bar.citation { top: 36px; z-index: 1; min-width: fit-content; padding-right: 3px; }
.bar.notable { top: 53px; height: 8px; font-size: 0; background: #8250df; }
.bar.violation, #cursor { position: absolute; top: 0; height: 100%; font-size: 0; }
.bar.violation { background: #cf222e; }
#cursor { border-left: 1px dashed #1c2128; }
.commits { position: absolute; top: 39px; left: 0; width: 100%; height: 10px; }
.commits path { stroke: #6e7781; vector-effect: non-scaling-stroke; }
.writer { background: #c3edcb; }
.fault { background: #ffd8a8; }
.citation { color: #fff; background: #0a58ca; }
.notable { background: #ece0ff; }
li.violation { color: #fff; background: #cf222e; }
#panes { display: flex; flex: 1; flex-wrap: wrap; gap: 8px; }
section { display: flex; flex: 1 1 260px; flex-direction: column; min-width: 0; }
ol { position: relative; flex: 1 1 260px; margin: 0; padding: 0; overflow-y: scroll; list-style: none; border: 1px solid #c9d1d9; font: 12px/1.35 ui-monospace, monospace; }
li[data-time] { padding: 1px 4px 1px 8ch; text-indent: -7.5ch; overflow-wrap: anywhere; }
li[aria-current] { border-bottom: 2px dashed #1c2128; }
time { display: inline-block; width: 7.5ch; text-indent: 0; }
`;

/** The script. The last entry of each pane up to the time of the cursor is the current one. */
export const SCRIPT = `
const find = (selector) => document.querySelector(selector);
const [end, from, to] = ["end", "from", "to"].map((name) => Number(find("main").dataset[name]));
const view = find("#view");
const lanes = find("#lanes");
let cursor = to;
let shown = end;

function drawAxis() {
  const start = view.scrollLeft / lanes.offsetWidth * end;
  const step = 10 ** Math.ceil(Math.log10(shown * 50 / view.clientWidth));
  const labels = [];
  for (let nth = Math.floor(start / step); nth * step < start + shown; nth++) {
    const label = document.createElement("span");
    label.textContent = Number((nth * step).toFixed(4)) + " s";
    label.style.left = 100 * nth * step / end + "%";
    labels.push(label);
  }
  find("#axis").replaceChildren(...labels);
}

function show(seconds, middle) {
  shown = Math.min(end, Math.max(seconds, end / 5000));
  lanes.style.width = 100 * end / shown + "%";
  view.scrollLeft = middle / end * lanes.offsetWidth - view.clientWidth / 2;
  drawAxis();
}

function openAt(time) {
  cursor = time;
  find("#cursor").style.left = 100 * time / end + "%";
  find("output").textContent = time.toFixed(3) + " s";
  for (const pane of document.querySelectorAll("ol")) {
    pane.querySelector("[aria-current]")?.removeAttribute("aria-current");
    const item = [...pane.children].findLast((one) => Number(one.dataset.time) <= time);
    item?.setAttribute("aria-current", "true");
    pane.scrollTop = item ? item.offsetTop + item.offsetHeight - 0.7 * pane.clientHeight : 0;
  }
}

function showFailure() {
  show(1.3 * (to - from) || end, (from + to) / 2);
  openAt(to);
}

view.onscroll = drawAxis;
lanes.onclick = ({ clientX }) =>
  openAt((clientX - lanes.getBoundingClientRect().left) / lanes.offsetWidth * end);
find("#panes").onclick = ({ target }) => {
  const time = target.closest("li")?.dataset.time;
  if (time === undefined || !getSelection().isCollapsed) return;
  openAt(Number(time));
  show(shown, cursor);
};
find("#in").onclick = () => show(shown / 2, cursor);
find("#out").onclick = () => show(shown * 2, cursor);
find("#whole").onclick = () => show(end, 0);
find("#failure").onclick = showFailure;
showFailure();
`;

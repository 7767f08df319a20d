// Connects the page's controls to the report.

/** @param {Report} report */
function connectButtons(report) {
  /** @type {[string, () => void][]} */
  const buttons = [
    ['violation', () => report.showViolation()],
    ['fault-before', () => report.stepFault(-1)],
    ['fault-after', () => report.stepFault(1)],
    ['leader-before', () => report.stepElection(-1)],
    ['leader-after', () => report.stepElection(1)],
    ['event-before', () => report.step(-1)],
    ['event-after', () => report.step(1)],
    ['zoom-in', () => report.zoom(0.5)],
    ['zoom-out', () => report.zoom(2)],
    ['zoom-all', () => report.showAll()],
    ['help', showKeys],
  ];
  for (const [id, act] of buttons) element(id).addEventListener('click', act);
  const {violation, cutAfter} = report.run.data;
  element('violation').hidden = violation === undefined || cutAfter === 1;
  const field = searchField();
  field.addEventListener('change', () => report.search(field.value.trim()));
  field.addEventListener('keydown', (event) => {
    if (event.key !== 'Enter') return;
    report.search(field.value.trim());
    // Move the focus back so that keys step through events again.
    element('chart').focus({preventScroll: true});
  });
}

/** @param {Report} report */
function addFamilies(report) {
  for (const [family, name] of FAMILIES) {
    const button = make('button', name);
    button.dataset['family'] = family;
    button.style.setProperty('--colour', `var(--${family})`);
    button.setAttribute('aria-pressed', 'true');
    button.addEventListener('click', () => report.toggleFamily(family));
    element('families').append(button);
  }
}

function showKeys() {
  const rows = KEYS.map(([key, text]) => {
    const row = make('tr', '');
    row.append(make('td', key), make('td', text));
    return row;
  });
  element('key-table').replaceChildren(...rows);
  /** @type {HTMLDialogElement} */ (element('keys')).showModal();
}

/** @param {Report} report @returns {Record<string, () => void>} */
function keyActions(report) {
  return {
    'ArrowLeft': () => report.step(-1),
    'ArrowRight': () => report.step(1),
    'f': () => report.stepFault(1),
    'F': () => report.stepFault(-1),
    'e': () => report.stepElection(1),
    'E': () => report.stepElection(-1),
    'v': () => report.showViolation(),
    '+': () => report.zoom(0.5),
    '=': () => report.zoom(0.5),
    '-': () => report.zoom(2),
    'a': () => report.pan(-0.25),
    'd': () => report.pan(0.25),
    '0': () => report.showAll(),
    'h': () => report.toggleFamily('heartbeat'),
    '/': () => searchField().focus(),
    'Escape': () => report.endFilters(),
    '?': showKeys,
  };
}

/** @param {Report} report */
function connectKeys(report) {
  const actions = keyActions(report);
  document.addEventListener('keydown', (event) => {
    const typing = event.target instanceof HTMLInputElement;
    const busy = document.querySelector('dialog[open]') !== null;
    if (typing && event.key === 'Escape') element('chart').focus();
    if (busy || event.ctrlKey || event.metaKey || event.altKey) return;
    if (typing && event.key !== 'Escape') return;
    const act = /^[1-9]$/.test(event.key) ?
        () => report.toggleNode(Number(event.key)) :
        actions[event.key];
    if (act === undefined) return;
    event.preventDefault();
    act();
  });
}

/** @param {Report} report */
function connectWheel(report) {
  element('chart').addEventListener('wheel', (event) => {
    event.preventDefault();
    const along =
        event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY);
    if (along) return report.pan((event.deltaX || event.deltaY) / 800);
    const factor = Math.exp(Math.max(-300, Math.min(event.deltaY, 300)) / 400);
    return report.zoom(factor, timeAt(report.layout, event.offsetX));
  }, {passive: false});
}

/**
 * Returns the nearest trace line of the clicked node, or of any node if the
 * click was not on one.
 * @param {Report} report @param {number} x @param {number} y
 * @returns {number}
 */
function lineAt({run, layout, view}, x, y) {
  const node = layout.lanes.findIndex(
      (lane, i) => i > 0 && y >= lane.top && y < lane.bottom);
  const at = timeAt(layout, x);
  const middle = placeOf(run.lines, (line) => line.at, at);
  let best = -1;
  for (let i = Math.max(middle - 2000, 0); i < middle + 2000; ++i) {
    const line = run.lines[i];
    if (line === undefined) break;
    const own = node < 1 || line.node === node || line.peer === node;
    if (!own || !wants(view, line)) continue;
    if (best < 0 ||
        Math.abs(line.at - at) < Math.abs(run.lines[best].at - at)) {
      best = i;
    }
  }
  return best;
}

/**
 * Installs the mouse handlers that drag the chart and select by clicking.
 * @param {Report} report
 */
function connectMouse(report) {
  const chart = element('chart');
  let start = {x: 0, from: 0, moved: true};
  chart.addEventListener('pointerdown', (event) => {
    start = {x: event.offsetX, from: report.view.from, moved: false};
    chart.setPointerCapture(event.pointerId);
  });
  chart.addEventListener('pointermove', (event) => {
    if (event.buttons === 0 || Math.abs(event.offsetX - start.x) < 4) return;
    start.moved = true;
    const {view, layout, run} = report;
    const moved = timeAt(layout, event.offsetX) - timeAt(layout, start.x);
    showSpan(run, view, start.from - moved, view.until - view.from);
    report.redraw();
  });
  chart.addEventListener('pointerup', (event) => {
    if (start.moved) return;
    const {offsetX: x, offsetY: y} = event;
    const node = report.layout.lanes.findIndex(
        (lane, i) => i > 0 && y >= lane.top && y < lane.bottom);
    if (x < report.layout.left) {
      report.toggleNode(node);
    } else {
      report.choose(lineAt(report, x, y));
    }
  });
}

/** @param {Report} report */
function connectOverview(report) {
  const overview = element('overview');
  const move = (/** @type {PointerEvent} */ event) => {
    if (event.buttons === 0) return;
    const span = report.view.until - report.view.from;
    const at = timeAt(report.overviewLayout, event.offsetX);
    showSpan(report.run, report.view, at - span / 2, span);
    report.redraw();
  };
  overview.addEventListener('pointerdown', (event) => {
    overview.setPointerCapture(event.pointerId);
    move(event);
  });
  overview.addEventListener('pointermove', move);
}

/** @param {Report} report */
function connectTracks(report) {
  const list = element('tracks');
  list.addEventListener('scroll', () => report.redraw());
  // The toggle event does not bubble.
  list.addEventListener('toggle', () => report.redraw(), {capture: true});
  list.addEventListener('click', ({target}) => {
    const part = /** @type {Element} */ (target).closest('button, .step');
    if (!(part instanceof HTMLElement)) return;
    const {track, line} = part.dataset;
    if (track !== undefined) report.tell(report.run.tracks.get(track));
    if (line !== undefined) report.choose(Number(line));
  });
}

function main() {
  const run = readRun(JSON.parse(element('run').textContent ?? ''));
  const report = new Report(run);
  showHeading(run.data);
  showMissing(run);
  showLegend();
  showEvidence(run, (item) => report.zoomTo(item));
  addFamilies(report);
  connectButtons(report);
  connectKeys(report);
  connectWheel(report);
  connectMouse(report);
  connectOverview(report);
  connectTracks(report);
  const redraw = () => report.redraw();
  // Drawing hides tracks, which resizes the chart. That must not happen for the
  // first time inside the observer.
  report.draw();
  new ResizeObserver(() => report.draw()).observe(element('chart'));
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', redraw);
  matchMedia('print').addEventListener('change', () => report.draw());
  const chosen = run.lines[report.view.line];
  if (chosen !== undefined) showEvent(run, chosen);
  report.tell();
  report.followLink(location.hash);
  addEventListener('hashchange', () => report.followLink(location.hash));
}

main();

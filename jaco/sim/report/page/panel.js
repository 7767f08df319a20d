// The text of the page: the heading, key moments and selected event. Data from
// the run is always inserted as text nodes, never as markup.

/** @param {string} id @returns {HTMLElement} */
function element(id) {
  const found = document.getElementById(id);
  if (found === null) throw new Error(`The page has no ${id}.`);
  return found;
}

/**
 * Creates an element that contains `text` and has the CSS class `name`.
 * @param {string} tag @param {string} text @param {string} [name]
 * @returns {HTMLElement}
 */
function make(tag, text, name = '') {
  const made = document.createElement(tag);
  made.textContent = text;
  if (name !== '') made.className = name;
  return made;
}

/**
 * Returns descriptions of the deliberate bugs that `options` enables. `options`
 * is a text such as "servers=5 keys=1 crash=500ms/100ms".
 * @param {string} options @returns {string[]}
 */
function plantedBugs(options) {
  const one = /lying_disk_one_in=(\d+)/.exec(options)?.[1];
  const drift = /drift_ppm_beyond=(\d+)/.exec(options)?.[1];
  const bugs = [];
  if (one === '1') {
    bugs.push('planted bug: no sync reaches the disk');
  } else if (one !== undefined) {
    bugs.push(`planted bug: one sync in ${one} does not reach the disk`);
  }
  if (drift !== undefined) {
    bugs.push(`planted bug: clocks drift ${drift} ppm too far`);
  }
  return bugs;
}

/** @param {RunData} data */
function showHeading(data) {
  const {violation} = data;
  document.title = `${data.name}: ${violation?.invariant ?? 'passed'}`;
  document.body.classList.toggle('failed', violation !== undefined);
  document.body.classList.toggle('involved', Boolean(violation?.tracks.length));
  document.body.style.setProperty('--nodes', `${data.nodes}`);
  element('badge').textContent =
      violation === undefined ? 'Passed' : 'Violated';
  element('title').textContent = violation === undefined ?
      'Every invariant held' :
      violation.sentence || violation.invariant;
  element('detail').textContent = violation?.detail ?? '';
  element('detail').title = violation?.detail ?? '';
  const facts = [
    data.name,
    data.nodes === 1 ? '1 node' : `${data.nodes} nodes`,
    `${data.events.toLocaleString('en')} events`,
    `${(data.endMicros / 1e6).toFixed(1)} s`,
    `version ${data.version}`,
  ].map((text) => make('span', text));
  for (const bug of plantedBugs(data.options)) {
    facts.push(make('span', bug, 'planted'));
  }
  const command = make('span', '');
  command.append(make('code', data.command));
  command.title = `Reproduces this run. Options: ${data.options}`;
  element('facts').replaceChildren(...facts, command);
}

/** @param {Run} run */
function showMissing(run) {
  const {cutBefore, cutAfter, firstEvent, sinceMicros, endMicros} = run.data;
  const parts = [];
  if (cutBefore === 1) {
    parts.push(
        `Messages and disks are shown from event ${firstEvent} ` +
        `(${(sinceMicros / 1e6).toFixed(2)} s) on`);
  }
  if (cutAfter === 1) {
    parts.push(
        `the report ends at ${(run.end / 1e6).toFixed(2)} s, ` +
        `the run at ${(endMicros / 1e6).toFixed(2)} s`);
  }
  const text = parts.join('; ');
  element('missing').textContent = text === '' ?
      '' :
      `${text[0].toUpperCase()}${
          text.slice(1)}. See --from, --until and --last.`;
}

const LEGEND = /** @type {const} */ ([
  ['Node', ''],
  ['leader', 'leader'],
  ['candidate', 'candidate'],
  ['follower', 'follower'],
  ['in repair', 'repair'],
  ['down', 'down'],
  ['cut off or paused', 'fault'],
  ['Members', ''],
  ['a colour each', 'members-1'],
  ['Log', ''],
  ['committed', 'log'],
  ['not committed', 'heartbeat'],
  ['not on disk yet', 'pending'],
  ['Disk', ''],
  ['job requested', 'heartbeat'],
  ['took effect', 'dim'],
]);

function showLegend() {
  const items = LEGEND.map(([text, colour]) => {
    const item = make(colour === '' ? 'b' : 'span', text);
    if (colour !== '') item.style.setProperty('--colour', `var(--${colour})`);
    return item;
  });
  element('legend').replaceChildren(...items);
}

/**
 * @param {string} title @param {Moment[]} story
 * @param {(line: number) => void} choose
 */
function showStory(title, story, choose) {
  element('story-title').textContent = title;
  const items = story.slice(-MOMENTS_MAX).map((moment) => {
    const button = make('button', '');
    const time = make('time', `${(moment.at / 1e6).toFixed(3)} s`);
    const text = make('span', withArrows(moment.text), moment.bad ? 'bad' : '');
    if (moment.track !== undefined) text.prepend(make('b', moment.track), ' ');
    button.append(time, text);
    button.dataset['line'] = `${moment.line}`;
    button.addEventListener('click', () => choose(moment.line));
    const item = make('li', '');
    item.append(button);
    return item;
  });
  element('moments').replaceChildren(...items);
}

/**
 * Returns the state of `node` after the event that `line` belongs to.
 * @param {Run} run @param {Line} line @param {number} node
 * @returns {{role: string, standing: Standing | null}}
 */
function stateAt(run, line, node) {
  const own = run.standings[node];
  const isAfter = (/** @type {Line} */ each) => each.event;
  const standing = own[placeOf(own, isAfter, line.event + 1) - 1]?.standing;
  const periods = run.periods[node];
  const period =
      periods[placeOf(periods, (each) => each.from, line.at + 0.5) - 1];
  const role = period?.role ?? 'waiting';
  const stands = role !== 'down' && role !== 'waiting';
  return {
    role: stands ? standing?.role ?? role : role,
    standing: stands ? standing ?? null : null,
  };
}

/**
 * @param {Run} run @param {Line} line @param {number} node
 * @returns {HTMLElement}
 */
function nodeRow(run, line, node) {
  const {role, standing} = stateAt(run, line, node);
  const row = make('tr', '', line.node === node ? 'touched' : '');
  const label = [node, run.data.nodeNames[node - 1] ?? []].flat().join(' ');
  const name =
      make('td', `${label} ${role === 'waiting' ? 'waits' : role}`, 'role');
  name.style.setProperty(
      '--colour', `var(--${(ROLE_COLOURS[role] ?? ['soft'])[0]})`);
  row.append(name);
  if (standing === null) return row;
  for (const field of standingFields(run.data)) {
    row.append(make('td', `${standing[field]}`));
  }
  if (standing.durable < standing.last) row.children[3].className = 'behind';
  return row;
}

const MEMBER_ROWS_MAX = 2;

/**
 * Returns rows that show each node's configuration, or one row if all agree.
 * @param {Run} run @param {Line} line @returns {HTMLElement[]}
 */
function memberRows(run, line) {
  /** @type {Map<string, number[]>} */
  const known = new Map();
  for (let node = 1; node <= run.data.nodes; ++node) {
    const members = stateAt(run, line, node).standing?.members ?? '';
    if (members === '') continue;
    known.set(members, [...known.get(members) ?? [], node]);
  }
  const most = [...known].sort((a, b) => b[1].length - a[1].length);
  return most.slice(0, MEMBER_ROWS_MAX).map(([members, nodes]) => {
    const row = make('tr', '', 'members');
    const who = known.size === 1 ? 'Members' :
                                   `Members as known at ${nodes.join(', ')}`;
    const cell = make('td', `${who}: ${members}`);
    cell.setAttribute('colspan', '6');
    cell.title = members;
    row.append(cell);
    return row;
  });
}

/** @param {Run} run @param {Line} line */
function showNodes(run, line) {
  const head = make('tr', '');
  for (const name of ['node', ...standingFields(run.data)]) {
    head.append(make('th', name));
  }
  const rows = [head];
  for (let node = 1; node <= run.data.nodes; ++node) {
    rows.push(nodeRow(run, line, node));
  }
  element('nodes').replaceChildren(...rows, ...memberRows(run, line));
}

const LINES_MAX = 300;

/** @param {Line} line @returns {HTMLElement} */
function lineItem({kind, node, peer, amount, text, track}) {
  const item = make('li', '');
  const ends = kind === 'send' ? `${node} \u2192 ${peer}` :
      peer !== 0 ? `${peer} \u2192 ${node}` :
      node === 0 ? '' :
                   `${node}`;
  const size = amount !== 0 && kind === 'file' ? ` (${amount})` : '';
  const owner = track === '' ? '' : `${track}: `;
  item.append(make('b', kind), ` ${ends} ${owner}${text}${size}`);
  return item;
}

/**
 * Shows the event that the selected trace line belongs to.
 * @param {Run} run @param {Line} line
 */
function showEvent(run, line) {
  const {lines} = run;
  const first = placeOf(lines, (each) => each.event, line.event);
  const next = placeOf(lines, (each) => each.event, line.event + 1);
  element('event-title').textContent =
      `Event ${line.event} at ${(line.at / 1e6).toFixed(6)} s`;
  const items =
      lines.slice(first, Math.min(next, first + LINES_MAX)).map(lineItem);
  element('lines').replaceChildren(...items);
  showNodes(run, line);
  for (const item of document.querySelectorAll('#moments button')) {
    const moment = /** @type {HTMLElement} */ (item);
    const here = lines[Number(moment.dataset['line'])]?.event === line.event;
    if (here) {
      moment.setAttribute('aria-current', 'true');
    } else {
      moment.removeAttribute('aria-current');
    }
  }
}

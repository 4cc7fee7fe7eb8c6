'use strict';
/* All there is to know of one node, and what one would do next. */

const copyable = (text, label) =>
  [el('code', {}, text), el('button', {type: 'button', class: 'copy', 'aria-label': `Copy ${label}`}, 'Copy')];

async function copyBeside(button) {
  const done = await copy(button.previousElementSibling.textContent);
  byId('notice-read').textContent = done ? 'Copied' : 'Copying failed; select the text instead';
  button.classList.toggle('done', done);
  setTimeout(() => button.classList.remove('done'), 1500);
}

/* Without TLS a browser has no clipboard for scripts, but still the old way. */
async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    const field = el('textarea', {class: 'only-read'});
    field.value = text;
    document.body.append(field);
    field.select();
    const done = document.execCommand('copy');
    field.remove();
    return done;
  }
}

const ago = (ms) => ms === null || ms === undefined ? 'never' : `${span(ms)} ago`;

function linkRows({link: l}) {
  if (!l)
    return [];
  const trips = l.rtt_ms === undefined ? [] :
    [['Round trip', `${l.rtt_ms} ms; ${l.rtt_smoothed_ms.toFixed(1)} ms on average, ${l.rtt_min_ms} ms at best`]];
  return [
    ['Outbound link', l.to_up_ms === null ? 'no connection' : `up for ${span(l.to_up_ms)}, last answer ${ago(l.heard_to_ms)}`],
    ['Inbound link', l.from_up_ms === null ? 'no connection' : `up for ${span(l.from_up_ms)}, last heard ${ago(l.heard_from_ms)}`],
    ...trips,
    ...l.tcp_rtt_ms === undefined ? [] : [['TCP', `${l.tcp_rtt_ms.toFixed(1)} ms round trip, ` +
      `${l.retransmitted_percent} % retransmitted, ${l.unsent_bytes} bytes unsent, ${l.congestion_control}`]],
    ...l.last_error === undefined ? [] : [['Last error', `${l.last_error}, ${ago(l.last_error_ms)}`]],
    ...l.one_way === 'no' ? [] : [['One way only', l.one_way === 'to' ? 'this node cannot reach it' : 'it cannot reach this node']],
  ];
}

function rows(pairs) {
  return el('dl', {}, pairs.map(([term, ...value]) => [el('dt', {}, term), el('dd', {}, ...value.flat())]).flat());
}

/* A member that is up can still have services that get no traffic. */
function headingOf(node) {
  const failing = (node.services || []).filter(({state}) => state === 'failing').length;
  const resting = (node.services || []).filter((one) => one.in_maintenance).length;
  const note = node.state !== 'well' || isStale() ? '' : failing > 0 ? `${many(failing, 'service')} failing`
    : resting > 0 ? `${many(resting, 'service')} in maintenance`
    : node.drained !== undefined || node.services?.some(({state}) => state === 'drained') ? 'drained' : '';
  return el('p', {class: `pill ${note ? 'unused' : stateWord(node)}`}, note ? `up, but ${note}` : stateWord(node));
}

/* A node that was not down may have been up, or no member at all. */
function pastPanel(view, node) {
  const {witnessed, hasChosen} = view.moment, id = page.state.node, known = node || page.present.nodes.get(id);
  const title = el('h2', {id: 'panel-title'}, known ? nameOf(known) : past.names.get(id) || id.slice(0, 8));
  if (node)
    return [headingOf(node), title, el('p', {class: 'why'}, `This state was ${periodWords(node.from_ms, node.until_ms)}.`),
      rows([['Address', node.address], ...node.zone ? [['Zone', node.zone]] : [], ['ID', el('span', {class: 'copies'}, copyable(id, 'the ID'))]])];
  return [title, el('p', {class: 'why'}, !hasChosen ? 'Loading' : witnessed ? `It was not seen down at ${clock(view.taken_ms)}.` : 'Its state at that time is unknown.')];
}

function drawPanel(view, shards, node) {
  const panel = byId('panel');
  panel.hidden = !page.state.node;
  if (panel.hidden)
    return;
  const close = el('button', {type: 'button', class: 'close', 'aria-label': 'Close', title: 'Close (Esc)'}, '\u00d7');
  if (view.moment) {
    show(panel, close, ...pastPanel(view, node));
    return;
  }
  if (isPaged(view) && view.asked.node !== page.state.node) {
    show(panel, close, el('h2', {id: 'panel-title'}, node ? nameOf(node) : 'Loading'));
    return;
  }
  if (!node) {
    show(panel, close, el('h2', {id: 'panel-title'}, 'No such node'),
      el('p', {}, view.past ? 'The node was not a member at that time.' : 'The node is not a member of the cluster.'));
    return;
  }
  const shard = shards.find(({id, others}) => id === node.id || others.includes(node));
  const ranges = rangesOf(view, node.id);
  const members = shard ? [shard.master, ...shard.others].filter((other) => other !== node) : [];
  show(panel, close,
    headingOf(node),
    el('h2', {id: 'panel-title'}, nameOf(node)),
    el('p', {class: 'why'}, ...view.past ? [`As it was at ${clock(view.taken_ms)}.`] : explain(node, view)),
    ...view.past ? [] : node.status === 'unstable' ? [] : evidenceAbout(node, view).map((text) => el('p', {class: 'why'}, text)),
    rows([
      ...isFleet(view) ? [] : [['Role', node.guard ? guardWords : node.role === 'replica' ? ['replica of ', link(node.master)] : 'master']],
      ...node.role === 'replica' || node.guard || isFleet(view) ? [] : [['Slots', node.slots ? `${count(node.slots)}: ${textOfRanges(ranges, 8)}` : 'none']],
      ...members.length ? [['Same shard', members.map((other, i) => [i ? ', ' : '', link(other.id), other.state === 'well' ? '' : ` (${stateWord(other)})`])]] : [],
      ...node.lease && !view.past ? [['Lease', node.lease === 'leased' ? 'held: a loss of the host fails over at once' : `none: ${node.lease_text}`]] : [],
      ...node.replication ? [['Replication', node.replication + (node.lag_bytes === undefined ? '' : `, ${many(node.lag_bytes, 'byte')} behind`)]] : [],
      ...tagsOf(node).size ? [['Tags', isFleet(view) ? tagElements(node) : textOfTags(node)]] : [],
      ['Address', node.address],
      ...node.hostname ? [['Host name', node.hostname]] : [],
      ...node.zone ? [['Zone', node.zone]] : [],
      ...node.release && !view.past ? [['Release', node.release]] : [],
      ...node.drained === undefined ? [] : [['Drained for', node.drained || (node.services?.length ? 'no stated reason' : 'not known: a reason travels only with instances')]],
      ...node.problems?.length && !view.past ? [['Own problems', node.problems.join(', ')]] : [],
      ...isFleet(view) ? [] : [['Epoch', `${node.epoch}`]],
      ...view.past || (isFleet(view) && !node.link?.to_up_ms && !node.link?.from_up_ms) ? [] : linkRows(node),
      ['ID', el('span', {class: 'copies'}, copyable(node.id, 'the ID'))],
    ]),
    ...node.services?.length ? [el('h3', {}, many(node.services.length, 'instance')), instancesOf(node, view)] : [],
    ...view.past ? [] : commandsFor(node, view).map(([what, command]) =>
      el('div', {class: 'command'}, el('p', {}, what), el('div', {class: 'copies'}, copyable(command, 'the command')))));
}

'use strict';
/* The problems of the node's health report as cards, and the list of guards and agents. */
/* global byId, clientAddress, count, el, link, many, several, show, withAccess */
/* exported capital, drawCards, drawPeers, evidenceAbout, isTolerated, peerName */

const ALIKE_MAX = 2, NAMED_MAX = 3; // more problems of one code share a card
const CARD_TONES = {outage: 'bad', impaired: 'warn', unprotected: 'warn', advice: 'note'};

const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);
const asSentence = (text) => text && capital(text) + (text.endsWith('.') ? ' ' : '. ');
const card = (tone, title, detail) => el('li', {class: `card ${tone}`}, el('b', {}, ...title), el('p', {}, ...detail));

/* Advice on settings rarely changes, so it is folded away. */
const isRecommendation = ({code}) => code.endsWith('-setting') || code === 'no-replica';

/* The headline counts these members, which need no attention. */
const isTolerated = ({code}) => code === 'member-tolerated';

function peerName(view, id) {
  const peer = view.guards?.members.find((member) => member.id === id);
  return peer ? peer.name || clientAddress(peer.address) : id.slice(0, 8);
}

const subjectOf = (view, id) => view.nodes.has(id) ? link(id) : peerName(view, id);

const MEMBER_TITLES = {failed: 'has failed', suspected: 'is suspected', unstable: 'is unstable'};
const titleOf = ({code, node, title}, view) => (code === 'node-down' && MEMBER_TITLES[view.nodes.get(node)?.status]) || title;

function singleCard(problem, view, heirs) {
  const {code, severity, node, evidence, remedy} = problem, title = titleOf(problem, view);
  const heading = node ? [subjectOf(view, node), ` ${title}`] : [title];
  if (code === 'node-down' && heirs.has(node))
    heading.push(' and was replaced');
  return card(CARD_TONES[severity], heading, [asSentence(evidence), asSentence(withAccess(remedy))]);
}

function foldedCard(problems, view) {
  const [{severity, node, evidence, remedy, count: all}] = problems, title = titleOf(problems[0], view);
  const others = problems.slice(1, NAMED_MAX).map((problem) => problem.node).filter((id) => view.nodes.has(id));
  return card(CARD_TONES[severity], node ? [subjectOf(view, node), 
    title === problems[0].title ? ` ${title}, like ${count(all - 1)} more` : ` ${title}, and ${count(all - 1)} more members are not ok`] : [`${title} (${count(all)})`],
    [asSentence(evidence), asSentence(withAccess(remedy)), ...others.length ? ['Also ', ...several(others, all - 1), '.'] : []]);
}

/* The report is about the present, so a view of the past has no cards. */
function drawCards(view, heirs) {
  const problems = view.past ? [] : view.health?.problems || [], byCode = new Map();
  for (const problem of problems.filter((p) => !isRecommendation(p) && !isTolerated(p)))
    byCode.set(problem.code, [...byCode.get(problem.code) || [], problem]);
  const cards = [...byCode.values()].flatMap((alike) => alike[0].count > ALIKE_MAX && (alike[0].node || alike.length < alike[0].count)
    ? [foldedCard(alike, view)] : alike.map((problem) => singleCard(problem, view, heirs)));
  const advice = problems.filter(isRecommendation);
  byId('trouble').hidden = cards.length === 0;
  show(byId('cards'), ...cards);
  byId('advice').hidden = advice.length === 0;
  byId('advice-title').textContent = many(advice.length, 'recommendation');
  show(byId('advice-list'), ...advice.map(({evidence, remedy}) => el('li', {}, asSentence(evidence), asSentence(withAccess(remedy)))));
}

/* The report's sentences about one node. */
function evidenceAbout(node, view) {
  return (view.health?.problems || []).filter((problem) => problem.node === node.id)
    .map(({evidence, remedy}) => asSentence(evidence) + asSentence(withAccess(remedy)));
}

function drawPeers(view) {
  const rank = ({state, role}) => state !== 'ok' ? 0 : role === 'agent' ? 2 : 1;
  const peers = view.past ? [] : [...view.guards?.members || []];
  peers.sort((a, b) => rank(a) - rank(b) || a.address.localeCompare(b.address, 'en', {numeric: true}));
  byId('peers').hidden = peers.length === 0;
  show(byId('peer-list'), ...peers.map(({id, role, state, servers}) => el('li', {class: state},
    el('b', {}, peerName(view, id)), ` ${role}${servers ? ` of ${many(servers, 'server')}` : ''} `, el('em', {}, state))));
}

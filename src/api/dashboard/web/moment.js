'use strict';
/* A moment of the past. The node says which members it saw down then, or that it was not watching. */
/* global ask, clock, count, draw, isFleet, many, page */
/* exported askMoment, momentView, witnessWords, LATEST_MS */

const LATEST_MS = 8.64e15; // that a Date can hold

const moment = {asking: false, at: null, node: null, reply: null};

/* Runs again with each poll, because a restarted node knows less. */
async function askMoment() {
  const {at, node} = page.state;
  if (at === null || page.isFilm || moment.asking)
    return;
  moment.asking = true;
  const reply = await ask(`api/moment?${new URLSearchParams({at, node: node || ''})}`).catch(() => null);
  Object.assign(moment, {asking: false, at, node, reply});
  draw();
  if (at !== page.state.at || node !== page.state.node)
    askMoment();
}

/* The view has only the nodes that were down. Without `witnessed`, nothing is known. */
function momentView(present, atMs) {
  const reply = moment.at === atMs ? moment.reply : null, down = reply?.down || [];
  const nodes = [...down, ...reply?.chosen ? [reply.chosen] : []].map((node) =>
    [node.id, {...node, flags: [], hostname: '', slots: 0, state: node.status === 'failed' ? 'failed' : 'suspected'}]);
  return {...present, past: true, taken_ms: atMs, nodes: new Map(nodes), slots: [], instances: undefined,
    moment: {...reply, down, witnessed: reply?.totals, isLoading: moment.at !== atMs, hasChosen: moment.node === page.state.node}};
}

/* [the headline, the sentence above the table] */
function witnessWords(view) {
  const {witnessed, down, future, since_ms: sinceMs, isLoading} = view.moment, noun = isFleet(view) ? 'member' : 'node';
  const at = future ? '' : clock(view.taken_ms);
  if (isLoading)
    return ['Loading', ''];
  if (future)
    return ['That time is in the future', "The address names a time after this node's clock."];
  if (!witnessed)
    return [`This page cannot know which ${noun}s were down at ${at}`, sinceMs === undefined ? `This ${noun} does not answer.`
      : view.taken_ms < sinceMs ? `This ${noun} has no record from before ${clock(sinceMs)}.`
      : `This ${noun} was paused at that time, or had no current view.`];
  const n = witnessed.failed + witnessed.suspected + witnessed.unstable, were = `${many(n, noun)} ${n === 1 ? 'was' : 'were'} down`;
  return [n === 0 ? `This ${noun} saw no ${noun} down at ${at}` : `${were} at ${at}`,
    `${were}.${n > down.length ? ` The table has ${count(down.length)} of them.` : ''}`];
}

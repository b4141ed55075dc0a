// The banner and the first view of the status page. See status.js for the functions that all views use.
function causeBox(cause, topics) {
  return html`<div class="cause"><strong>${cause.text}</strong>${topics}<ul>${cause.advice.map(line => html`<li>${sentence(line)}</li>`)}</ul></div>`;
}

function topicsOfCause(cause) {
  const names = cause.some_topics.map(name => topicLink(name, {show: 'offline'})), others = cause.topics - names.length;
  const rest = others > 0 && [' and ', link(address('topics', {show: 'offline'}), count(others, 'other'))];
  return names.length > 0 && html`<p>${cause.topics === 1 ? 'Topic' : 'Topics'}: ${joined(names, ', ')}${rest}</p>`;
}

function problemLine(problem) {
  const details = {
    offline: [address('topics', {show: 'offline'}), 'Show the topics'],
    below_min_isr: [address('topics', {show: 'below_min_isr'}), 'Show the topics, and what to do'],
    not_in_sync: [address('topics', {show: 'troubled'}), 'Show the topics'],
    fenced: [address('brokers', {show: 'troubled'}), 'Show the brokers'],
    unclean: [address('events', {kind: 'unclean'}), 'Show the events']}[problem.kind];
  const [first, ...rest] = problem.text.split('. ');
  const text = problem.severe ? [html`<strong>${sentence(first)}.</strong>`, rest.length > 0 && [' ', sentence(rest.join('. ')), '.']] :
    [sentence(problem.text), '.'];
  return html`<li>${text} ${details && (status.shows_topics || problem.kind === 'fenced') && link(...details, 'more')}</li>`;
}

function showBanner() {
  const isBrief = here.view !== '';
  const banner = (style, heading, text) => {
    byId('banner').className = `banner ${style}${isBrief ? ' brief' : ''}`;
    put('banner', html`<b>${heading}</b> ${text}`);
  };
  if (!answers) return banner('bad', `This ${status?.watch ? 'command' : 'node'} does not answer`, status && 'The numbers below are old.');
  if (!status) return;
  const {problems, brokers, partitions} = status, causes = offline.data?.causes ?? [];
  if (problems.length === 0 && brokers.length === 0) {
    return banner('loading', 'No broker is registered', 'That is normal in a new cluster. If this one had brokers, its controllers have lost their metadata.');
  }
  if (problems.length === 0) {
    return banner('', 'Everything is fine', `${count(brokers.length, 'broker')}, ${count(partitions.topics, 'topic')}, ${count(partitions.total, 'partition')}` +
      (partitions.reassigning > 0 ? ` (${whole(partitions.reassigning)} being moved)` : ''));
  }
  const [style, heading] = problems.some(p => p.severe) ? ['bad', 'The cluster has a problem'] : ['warn', 'Something needs attention'];
  // The causes take the place of the line that only counts the offline partitions.
  const at = causes.length > 0 ? problems.findIndex(p => p.kind === 'offline') : -1;
  if (isBrief) return banner(style, heading, [at === 0 ? causes[0].text : [sentence(problems[0].text), '.'], ' ', link('#/', 'Details', 'more')]);
  const lines = some => some.length > 0 && html`<ul>${some.map(problemLine)}</ul>`;
  banner(style, heading, at < 0 ? lines(problems) :
    [lines(problems.slice(0, at)), causes.map(cause => causeBox(cause, topicsOfCause(cause))), lines(problems.slice(at + 1))]);
}

function why(change) {
  const before = `node ${change.before}`;
  if (change.reason === 'first') return 'it is the first leader that this node has seen';
  if (change.handed_over) return `${before} was asked to hand the leadership over`;
  if (change.reason === 'stopped' && change.before === status.node) return 'this node had resigned';
  if (change.reason === 'stopped') return `${before} had stopped or resigned`;
  if (change.reason === 'silent') return `${before} did not answer any more`;
  return 'an election took place, whose cause this node did not see';
}

function showQuorum(s) {
  const last = s.leader_changes[s.leader_changes.length - 1];
  const since = last && (last.reason === 'first' ? `, at least since ${when(last.at)}` : ` since ${when(last.at)}: ${why(last)}`);
  put('leader', s.leader < 0 ? html`<p class="bad">There is no leader.</p>` :
    html`<p>Node <b>${s.leader}</b>${s.leader === s.node && ' (this node)'} leads epoch ${s.epoch}${since ?? ''}.</p>`);
  const styles = {leader: 'good', current: 'good', behind: 'warn', silent: 'bad'};
  put('voters', table([
    ['voter', '', v => v.id],
    ['state', '', v => v.state ? html`<span class="${styles[v.state]}">${v.state}</span>` : 'not known'],
    ['behind by', '', v => v.state && count(v.lag, 'record')],
    ['last fetch', 'spare', v => v.state !== 'leader' && v.fetched_ago_ms !== null && duration(v.fetched_ago_ms) + ' ago'],
    ['address', 'spare name', v => v.address]], s.voters));
  put('history', table([
    ['last leaders', '', c => c.leader],
    ['since', '', c => when(c.at)],
    ['because', 'text', why],
    ['without a leader', 'spare', c => c.reason !== 'first' && duration(c.without_leader_ms)]], [...s.leader_changes].reverse().slice(0, 5)));
}

// The style for the state that the controller has named.
const stateOf = b => ({'shutting down': 'stopping', 'heartbeat late': 'late'})[b.state_text] ?? b.state_text;
function describe(b) {
  const lease = b.lease_age_ms < 0 ? '' : `, last heartbeat ${duration(b.lease_age_ms)} ago`;
  return `Broker ${b.id} at ${b.address}${b.rack ? ', rack ' + b.rack : ''}: ${b.state_text}${lease}, ` +
    `leads ${whole(b.leaders)} of ${count(b.replicas, 'replica')}`;
}

// A standby does not know the mode of the leader, which may even be Java's controller.
const detectionText = (mode, role) =>
  `Fast crash detection is ${mode === 'refused' ? 'on' : mode === 'off' ? 'off' : `in mode ${mode}`}${role === 'standby' ? ' while this node leads' : ''}.`;

let chosenBroker = null;
function chooseTile(event) {
  chosenBroker = status.brokers[[...byId('tiles').children].indexOf(event.target)]?.id ?? chosenBroker;
  showBrokerTiles(status);
}
function showBrokerTiles({role, watch, brokers, crash_detection: {mode, unwatched}}) {
  const of = state => brokers.filter(b => stateOf(b) === state).length;
  const ages = brokers.filter(b => !b.fenced && b.lease_age_ms >= 0).map(b => b.lease_age_ms);
  put('broker-figures', [figure(of('active'), 'active', '', 'active'), !watch && figure(of('late'), 'heartbeat late', 'warn', 'late'),
    figure(of('stopping'), 'shutting down', '', 'stopping'), figure(of('fenced'), 'fenced', 'bad', 'fenced'),
    ages.length > 0 && html`<div><b>${duration(Math.max(...ages))}</b><span>oldest heartbeat</span></div>`]);
  const tiles = byId('tiles');
  tiles.classList.toggle('many', brokers.length > 400);
  while (tiles.children.length > brokers.length) tiles.lastChild.remove();
  while (tiles.children.length < brokers.length) tiles.append(document.createElement('button'));
  brokers.forEach((b, i) => {
    const tile = tiles.children[i], style = stateOf(b) + (b.id === chosenBroker ? ' chosen' : '');
    if (tile.className !== style) tile.className = style;
    tile.tabIndex = -1;  // the keyboard gets past thousands of squares, and uses the table
    tile.title = tile.ariaLabel = describe(b);
  });
  const chosen = brokers.find(b => b.id === chosenBroker);
  put('broker', brokers.length === 0 ? 'No broker has registered yet.' :
    [chosen ? describe(chosen) : 'Each square is a broker', '. ', link('#/brokers', 'Show the table', 'more'),
      html`<br>${!watch && detectionText(mode, role)} `,
      unwatched.length > 0 && link(address('brokers', {show: 'unwatched'}), `${count(unwatched.length, 'broker')} not watched`, 'warn')]);
}

function troubledPartitions(partitions) {
  return table([
    ['partition', 'name', p => [topicLink(p.topic, {show: 'troubled'}), `-${p.index}`]],
    ['leader', '', p => p.leader < 0 ? html`<span class="bad">none</span>` : p.leader],
    ['in sync', '', p => `${p.in_sync} of ${p.replicas}`]], partitions);
}

function showPartitions({partitions: p, min_isr}) {
  const isTroubled = p.offline + min_isr.below + p.lagging_replicas > 0;
  put('partitions', [figure(p.total, 'in all'), figure(p.offline, 'offline', 'bad'), figure(min_isr.below, 'below min ISR', 'bad'),
    figure(min_isr.at, 'at min ISR', 'warn'), figure(p.lagging_replicas, 'replicas not in sync', 'warn')]);
  put('troubled', [html`<p class="soft">${link('#/topics', count(p.topics, 'topic'))}${p.total > 0 && !isTroubled && p.missing_replicas === 0 && ', all replicas in sync'}${
    p.reassigning > 0 && `, ${count(p.reassigning, 'partition')} being moved`}</p>`, troubledPartitions(p.troubled.slice(0, 3)),
  isTroubled && status.shows_topics && html`<p class="soft">${link(address('topics', {show: 'troubled'}), 'Show all topics in trouble')}</p>`]);
}

function showMoves({moves: m, metadata_known}) {
  const marksOf = b => [b.draining && 'draining', b.demoted && 'demoted'].filter(Boolean).join(', ');
  const brokersOf = ids => ids.join(', ') || 'none';
  const parts = [
    m.moving > 0 && html`<p>${count(m.moving, 'partition')} being moved.</p>`,
    table([
      ['partition', 'name', p => [topicLink(p.topic), `-${p.index}`]],
      ['from brokers', '', p => brokersOf(p.removing)],
      ['to brokers', '', p => brokersOf(p.adding)]], m.partitions.slice(0, 5)),
    table([
      ['marked broker', '', b => [b.id, !b.registered && ' (not registered)']],
      ['marks', '', marksOf],
      ['replicas', '', b => whole(b.replicas)],
      ['leads', '', b => whole(b.leaders)]], m.marked_brokers),
    m.moving_mark && html`<p>${sentence('the mark hayward.moving is set: `hayward replicas` is at work, or was interrupted')}.</p>`,
    m.forgotten_throttles > 0 && html`<p>Partitions that are not moving are throttled in ${count(m.forgotten_throttles, 'topic')}${
      m.throttled_topics.length > 0 && [', for example in ', joined(m.throttled_topics.slice(0, 5).map(name => topicLink(name)), ', ')]
    }. <code>hayward replicas status</code> shows them.</p>`];
  byId('moves-card').hidden = !metadata_known || !parts.some(Boolean);
  put('moves', parts);
}

function showRules({topic_rules, metadata_known}) {
  byId('rules-card').hidden = !metadata_known || topic_rules.length === 0;
  put('rules', table([
    ['setting', 'name', r => r.name],
    ['value', 'name', r => r.value],
    ['source', '', r => r.source],
    ['matches', '', r => r.checked_topics === undefined ? '' : `${r.matched_topics} of ${r.checked_topics} checked topics`],
    ['state', 'text', r => r.problem ? html`<span class="warn">${r.problem}</span>` : 'valid']], topic_rules));
}

function showLatencies(s) {
  const {times} = s.latencies, now = times[times.length - 1];
  const label = time => time === now ? 'now' : `${duration(now - time)} ago`;
  for (const name of ['heartbeats', 'changes', 'sync']) {
    const data = s.latencies[name];
    drawPlot(byId(name), times, [
      {name: 'median', color: 'var(--blue)', values: data.p50}, {name: '99 %', color: 'var(--teal)', values: data.p99},
      {name: '99.9 %', color: 'var(--plum)', values: data.p999}], {format: latency, label});
    if (name !== 'sync' && s.leader >= 0 && s.leader !== s.node && !data.p50.some(value => value > 0)) {
      byId(name).firstChild.textContent = `The leader, node ${s.leader}, measures this.`;
    }
  }
}

function showFindings({summary, unexplained}) {
  put('findings', [summary.map(line => html`<p class="${unexplained > 0 && line.startsWith('Hayward') && 'bad'}">${line}</p>`),
    html`<span class="soft">${link('report.txt', 'Show the whole report')}</span>`]);
}

const notKnown = 'Not known until a leader has confirmed the log of this node.';
function showOverview() {
  showQuorum(status);
  if (status.metadata_known) {
    showBrokerTiles(status);
    showPartitions(status);
  } else {
    for (const id of ['partitions', 'broker-figures']) put(id, '');
    byId('tiles').replaceChildren();
    for (const id of ['troubled', 'broker']) put(id, html`<p class="soft">${notKnown}</p>`);
  }
  showMoves(status);
  showRules(status);
  if (status.watch) showFindings(status.watch);
  else showLatencies(status);
  put('last-events', [eventNotes(), html`<div class="events">${foldedEvents(newestEvents()).slice(0, 10)}</div>`,
    html`<span class="soft">${link('#/events', 'Show all events')}</span>`]);
}

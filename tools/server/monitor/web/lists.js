// The views with a list: brokers, topics, one topic, and events. Each view is an object with a `heading`, and optionally a
// `url` for its data, the label of its `search`, and `filters`. Its function content() returns `summary`, `rows` and `pager`.
function listView() {
  if (here.view === 'events') return eventsView();
  if (here.view !== 'brokers' && here.view !== 'topics') {
    return {heading: 'Not found', content: () => ({rows: empty(['There is no such view. ', link('#/', 'Show the overview')])})};
  }
  const view = here.view === 'brokers' ? brokersView() : !status.shows_topics ? hiddenTopicsView() : here.topic ? topicView() : topicsView();
  return status.metadata_known ? view : {heading: view.heading, content: () => ({rows: empty(notKnown)})};
}

function showList(view) {
  const waits = view.url && !listed.data;
  const {summary, rows, pager} = !waits ? view.content(listed.data) :
    listed.error && view.refused ? view.refused(listed.error) : {rows: empty(listed.error ? sentence(listed.error) : 'Loading')};
  put('heading', view.heading);
  byId('list').classList.toggle('of-metadata', here.view === 'brokers' || here.view === 'topics');
  put('summary', summary);
  byId('search').hidden = !view.search;
  byId('search').placeholder = byId('search').ariaLabel = view.search ?? '';
  byId('search').parentNode.hidden = !view.filters;
  put('filters', view.filters);
  put('rows', rows);
  byId('rows').classList.toggle('old', Boolean(view.url) && listed.isOld);
  put('pager', pager);
}

const chip = (changes, text, isOn, style = '') => html`<a class="${style}" href="${changed(changes)}" ${isOn && html`aria-current="true"`}>${text}</a>`;
// `texts` has a text for each value of the option `key`.
const choices = (key, texts) => Object.entries(texts).map(([value, text]) => chip({[key]: value}, text, (here.options[key] ?? '') === value));
// An option that a link has set. A click removes it.
const removable = (key, text) => here.options[key] && chip({[key]: ''}, `${text} ${here.options[key]} ×`, true, 'apart');
const troubleChoices = () => choices('show', {'': 'All', troubled: 'In trouble', offline: 'Offline', below_min_isr: 'Below min ISR'});
const searched = () => (here.options.search ?? '').trim();
const hasSearchedText = text => text.toLowerCase().includes(searched().toLowerCase());

// `previous` and `next` are the options of the neighbouring pages.
function pagerOf(skipped, shown, total, noun, previous, next, last) {
  const hasNext = skipped + shown < total, button = (changes, text) => link(changed(changes), text);
  return total > 0 && [html`<span>${shown > 0 && shown < total && `${whole(skipped + 1)} to ${whole(skipped + shown)} of `}${count(total, noun)}</span>`,
    (skipped > 0 || shown === 0) && button({}, 'First'), skipped > 0 && shown > 0 && button(previous, 'Previous'),
    hasNext && shown > 0 && button(next, 'Next'), hasNext && last && button(last, 'Last')];
}
function numberedPager(skipped, shown, total, noun, size) {
  const page = Math.floor(skipped / size) + 1;
  return pagerOf(skipped, shown, total, noun, {page: page - 1}, {page: page + 1}, {page: Math.ceil(total / size)});
}

// --- brokers
function brokersView() {
  const pageSize = 100, {id, show: shown, sort} = here.options;
  const urgency = b => ['fenced', 'late', 'stopping', 'active'].indexOf(stateOf(b)), behind = b => b.replicas - b.in_sync - b.copying;
  const byText = key => (a, b) => (a[key] ?? '').localeCompare(b[key] ?? '', 'en', {numeric: true}), mostFirst = of => (a, b) => of(b) - of(a);
  const orders = new Map(Object.entries({
    id: (a, b) => a.id - b.id, state: (a, b) => urgency(a) - urgency(b), host: byText('address'), rack: byText('rack'),
    leaders: mostFirst(b => b.leaders), replicas: mostFirst(b => b.replicas), behind: mostFirst(behind),
    offline: mostFirst(b => b.offline), heartbeat: mostFirst(b => b.lease_age_ms)}));
  const order = orders.has(sort) ? sort : 'state';
  const heading = (key, text) => link(changed({sort: key}), key === order ? text + '\u00a0▾' : text);
  const topicsOf = (b, value, style, show) =>
    value > 0 && status.shows_topics ? link(address('topics', {broker: b.id, show}), whole(value), style) : amount(value, style);
  const unwatched = new Map(status.crash_detection.unwatched.map(b => [b.id, b.text]));
  const columns = [
    [heading('id', 'id'), '', b => b.id],
    [heading('state', 'state'), '', b => html`<i class="key ${stateOf(b)}"></i><span class="${b.fenced && 'bad'}">${b.state_text}</span>`],
    [heading('host', 'host'), 'name', b => joined(b.address.split(/(?=:\d+$)/), html`<wbr>`)],
    [heading('rack', 'rack'), 'name short', b => b.rack || html`<span class="zero">none</span>`],
    [heading('leaders', 'leaders'), 'number', b => amount(b.leaders, '')],
    [heading('replicas', 'replicas'), 'number', b => topicsOf(b, b.replicas, '')],
    [heading('behind', 'not in sync'), 'number spare', b => topicsOf(b, behind(b), 'warn', 'troubled')],
    [heading('offline', 'offline'), 'number spare', b => topicsOf(b, b.offline, 'bad', 'offline')]];
  if (shown === 'unwatched') {
    columns.splice(3, Infinity, ['crash detection', 'name', b => unwatched.get(b.id)]);
  } else if (status.leader === status.node && !status.watch) {
    columns.push([heading('heartbeat', 'last heartbeat'), 'number spare', b => b.lease_age_ms >= 0 && duration(b.lease_age_ms) + ' ago']);
  }
  function content() {
    const found = status.brokers.filter(b => (!id || String(b.id) === id) && (shown !== 'troubled' || stateOf(b) !== 'active' || behind(b) > 0) &&
      (shown !== 'unwatched' || unwatched.has(b.id)) &&
      (String(b.id) === searched() || hasSearchedText(b.address) || hasSearchedText(b.rack ?? ''))).sort(orders.get(order));
    const skipped = (Math.max(1, Math.min(parseInt(here.options.page) || 1, Math.ceil(found.length / pageSize))) - 1) * pageSize;
    const page = found.slice(skipped, skipped + pageSize);
    const nothing = status.brokers.length === 0 ? 'No broker has registered yet.' : id ? `Broker ${id} is not registered, or does not match.` :
      searched() ? 'No broker matches this search.' :
      shown === 'unwatched' ? `${detectionText(status.crash_detection.mode, status.role)} The active controller lists here each broker that it cannot watch.` :
      'All brokers are active and in sync.';
    return {rows: table(columns, page) || empty(nothing), pager: numberedPager(skipped, page.length, found.length, 'broker', pageSize)};
  }
  return {heading: 'Brokers', search: 'Search by id, host or rack', content,
    filters: [choices('show', {'': 'All', troubled: 'In trouble', unwatched: 'Not watched'}), removable('id', 'Broker')]};
}

// --- topics
const noneShown = {offline: 'No partition is offline.', below_min_isr: 'No partition is below its minimum ISR.'};
function healthOf(topic) {
  const parts = [[topic.offline, 'offline', 'bad'], [topic.below_min_isr, 'below min ISR', 'bad'], [topic.at_min_isr, 'at min ISR', 'warn'],
    [topic.under_replicated, 'under-replicated', 'warn'], [topic.reassigning, 'being moved', '']]
    .filter(([number]) => number > 0).map(([number, text, style]) => html`<span class="more ${style}">${whole(number)} ${text}</span>`);
  return parts.length > 0 ? joined(parts, ', ') : html`<span class="good">in sync</span>`;
}

function topicsView() {
  const {show: shown, broker, after, before} = here.options;
  function content({topics, total, matches, skipped}) {
    const nothing = total === 0 ? 'There are no topics yet.' : matches > 0 ? 'This page has no topics.' :
      searched() || broker ? 'No topic matches.' : noneShown[shown] ?? 'All replicas of all topics are in sync.';
    return {
      rows: table([
        ['topic', 'name', t => topicLink(t.name, {show: shown})],
        ['partitions', 'number', t => whole(t.partitions)],
        ['replication factor', 'number spare', t => t.replication_factor],
        ['state of its partitions', 'name', healthOf]], topics) || empty(nothing),
      pager: pagerOf(skipped, topics.length, matches, 'topic', {before: topics[0]?.name}, {after: topics.at(-1)?.name})};
  }
  return {heading: 'Topics', url: 'topics.json?' + queryOf({search: searched(), show: shown, broker, after, before}), content,
    search: 'Search by name', filters: [troubleChoices(), removable('broker', 'On broker')]};
}

function hiddenTopicsView() {
  return {heading: 'Topics', content: () => ({summary: html`<p class="notice">${sentence(status.why_hidden)}</p>`})};
}

function topicView() {
  const {show: shown, page} = here.options, brokers = new Map(status.brokers.map(b => [b.id, b]));
  const brokerLink = id => link(address('brokers', {id}), id, brokers.get(id)?.fenced === false ? '' : 'bad');
  const ids = list => list.length > 0 ? joined(list.map(brokerLink), ', ') : html`<span class="zero">none</span>`;
  const moves = p => [['Adding', p.adding], ['Removing', p.removing]].filter(([, list]) => list.length > 0).map(([verb, list]) => `${verb} ${list.join(', ')}.`);
  // The last two sentences about an offline partition say what can be done.
  const advice = p => p.below_min_isr ?
    html`<div>${[...moves(p), ...p.advice.slice(0, -2)].join(' ')}</div><div class="bad">${p.advice.at(-2)}</div><div><strong>${p.advice.at(-1)}</strong></div>` :
    p.leader >= 0 ? [...moves(p), ...p.advice].join(' ') :
    html`<div>${[...moves(p), ...p.advice.slice(0, -2)].join(' ')}</div><div><strong>${p.advice.at(-2)}</strong></div><div class="soft">${sentence(p.advice.at(-1))}</div>`;
  function content(topic) {
    const nothing = topic.matches > 0 ? 'This page has no partitions.' : noneShown[shown] ?? 'All replicas are in sync.';
    return {
      summary: [html`<p class="soft">Topic id ${topic.id} · ${link(address('events', {search: here.topic}), 'recent events')} · for its history, run <code>hayward explain ${here.topic}</code></p>`,
        html`<div class="figures">${figure(topic.partitions, topic.partitions === 1 ? 'partition' : 'partitions')}${figure(topic.offline, 'offline', 'bad')}${
          figure(topic.below_min_isr, 'below min ISR', 'bad')}${figure(topic.at_min_isr, 'at min ISR', 'warn')}${
          figure(topic.under_replicated, 'under-replicated', 'warn')}${topic.reassigning > 0 && figure(topic.reassigning, 'being moved')}</div>`,
        topic.causes.map(cause => causeBox(cause))],
      rows: table([
        ['partition', '', p => p.index],
        ['leader', '', p => p.leader < 0 ? html`<span class="bad">offline</span>` : brokerLink(p.leader)],
        ['replicas', '', p => ids(p.replicas)],
        [html`<abbr title="in-sync replicas">ISR</abbr>`, '', p => ids(p.isr)],
        [html`<abbr title="eligible leader replicas: not in sync, but they have all committed messages">ELR</abbr>`, '', p => ids(p.elr)],
        ['what is wrong, and what to do', 'advice', advice]], topic.rows) || empty(nothing),
      pager: numberedPager(topic.skipped, topic.rows.length, topic.matches, 'partition', topic.page_size)};
  }
  return {heading: here.topic, url: 'topic.json?' + queryOf({name: here.topic, show: shown, page}), content, filters: !listed.error && troubleChoices(),
    refused: text => ({rows: empty([text, ' ', link(address('topics', {search: here.topic}), 'Search the topics')])})};
}

// --- events
function newestEvents() { return status.events.filter(e => e.kind !== 'note').reverse(); }
function eventNotes() {
  const notes = status.events.filter(e => e.kind === 'note').map(e => e.text);
  if (status.watch) notes.unshift('These events come from the metadata log, which does not say who asked for a change.');
  else if (status.leader >= 0 && status.leader !== status.node) notes.unshift(`The leader, node ${status.leader}, has the events of brokers, topics and users.`);
  return notes.map(text => html`<p class="soft">${text}</p>`);
}
const eventLine = e => html`<div><span class="soft">${when(e.at)}</span> <span class="${{warning: 'warn', error: 'bad'}[e.level] ?? 'soft'}">${
  e.level}</span> <span>${e.text}</span></div>`;

// Of many events of one kind in a row, only the first two are shown, with a link to the others.
function foldedEvents(events) {
  const runs = [];
  for (const event of events) {
    if (event.kind !== 'log' && runs.at(-1)?.[0].kind === event.kind) runs.at(-1).push(event);
    else runs.push([event]);
  }
  return runs.flatMap(run => run.length <= 5 ? run.map(eventLine) : [eventLine(run[0]),
    [eventLine(run[1]), html`<div class="folded">${link(address('events', {kind: run[0].kind}), `and ${run.length - 2} similar lines`)}</div>`]]);
}

function eventsView() {
  const {subject, kind, level} = here.options;
  function content() {
    const all = newestEvents();
    const found = all.filter(e => (!subject || e.subject === subject) && (!kind || e.kind === kind) && (!level || e.level !== 'info') && hasSearchedText(e.text));
    return {summary: eventNotes(),
      rows: found.length === 0 ? empty(all.length === 0 ? 'Nothing has happened yet.' : 'No recent event matches. The log has older ones.') :
        html`<div class="events">${kind || subject || searched() ? found.map(eventLine) : foldedEvents(found)}</div>`,
      pager: found.length > 0 && html`<span>${found.length < all.length && `${found.length} of `}${count(all.length, 'recent line')}, the newest first</span>`};
  }
  return {heading: 'Events', search: 'Search the text', content, filters: [
    choices('subject', {'': 'All', brokers: 'Brokers', topics: 'Topics', partitions: 'Partitions', settings: 'Settings', security: 'Security',
      controllers: 'Controllers', node: 'This node'}),
    chip({level: level ? '' : 'warning'}, 'Only warnings', Boolean(level), 'apart'), removable('kind', 'Kind')]};
}

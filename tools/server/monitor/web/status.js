// The frame of the status page: the parts that all views use, the addresses of the views, and the refresh.
// The address after "#" is the whole state of a view, so a reload, a bookmark and the Back button all work.
const refreshMs = 2000;
const byId = id => document.getElementById(id);

// Names come from other people. So all markup is made by html`...`, which escapes each value that is not markup itself.
// As in the log, characters that could hide or reorder text are written as escapes.
class Markup { constructor(text) { this.text = text; } }
function markupOf(value) {
  if (value instanceof Markup) return value.text;
  if (Array.isArray(value)) return value.map(markupOf).join('');
  if (value === null || value === undefined || value === false) return '';
  return escapeHtml(String(value).replace(/[\0-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]/g,
    c => '\\u' + c.charCodeAt(0).toString(16).padStart(4, '0')));
}
const html = (parts, ...values) => new Markup(parts.reduce((text, part, i) => text + markupOf(values[i - 1]) + part));
const joined = (items, separator) => items.flatMap((item, i) => i ? [separator, item] : [item]);

// Replaces the content of an element. A refresh takes away neither the keyboard's focus nor text that is being copied.
function put(id, content) {
  const element = byId(id), text = markupOf(content), selection = getSelection();
  const isCopied = element.address === location.hash && !selection.isCollapsed && element.contains(selection.anchorNode);
  element.address = location.hash;
  if (element.shown === text || isCopied) return;
  const links = () => [...element.querySelectorAll('a')];
  const focused = links().indexOf(document.activeElement), label = document.activeElement?.textContent;
  element.innerHTML = element.shown = text;
  if (focused < 0) return;
  const candidates = [links()[focused], ...links()].filter(Boolean);
  (candidates.find(link => link.textContent === label) ?? candidates[0])?.focus({preventScroll: true});
}

const clock = ms => new Date(ms).toLocaleTimeString('en', {hourCycle: 'h23'});
// `hayward history --since` reads this form, and takes a time without a date for today's.
const calendarDay = ms => new Date(ms - new Date(ms).getTimezoneOffset() * 60000).toJSON()?.slice(0, 10);
const when = ms => calendarDay(ms) === calendarDay(Date.now()) ? clock(ms) : `${calendarDay(ms)} ${clock(ms)}`;
function duration(ms) {
  if (ms < 1000) return Math.max(0, Math.round(ms)) + ' ms';
  const s = ms / 1000;
  if (s < 10) return s.toFixed(1) + ' s';
  if (s < 120) return Math.round(s) + ' s';
  if (s < 7200) return Math.round(s / 60) + ' min';
  return s < 172800 ? Math.round(s / 3600) + ' h' : Math.round(s / 86400) + ' days';
}
// The controller's sentences have commands in backticks.
const sentence = text => (text[0].toUpperCase() + text.slice(1)).split('`').map((part, i) => i % 2 ? html`<code>${part}</code>` : part);
const amount = (value, style) => html`<span class="${value > 0 ? style : 'zero'}">${whole(value)}</span>`;
const figure = (value, name, style = '', key = '') =>
  html`<div><b class="${value > 0 ? style : 'zero'}">${whole(value)}</b><span>${key && html`<i class="key ${key}"></i>`}${name}</span></div>`;
const empty = text => html`<p class="empty">${text}</p>`;
// Each column is [heading, classes, function from an item to its cell]. A phone does not show the class "spare".
function table(columns, items) {
  const row = item => html`<tr>${columns.map(([, style, cell]) => html`<td class="${style}">${cell(item)}</td>`)}</tr>`;
  return items.length > 0 &&
    html`<table><tr>${columns.map(([heading, style]) => html`<th scope="col" class="${style}">${heading}</th>`)}</tr>${items.map(row)}</table>`;
}

// --- addresses: #/VIEW?KEY=VALUE, and #/topics/NAME?KEY=VALUE
function readAddress() {
  const [, path, query] = location.hash.match(/^#?\/?([^?]*)[?]?(.*)$/s), [view, ...rest] = path.split('/');
  let topic = rest.join('/');
  try { topic = decodeURIComponent(topic); } catch { /* then it is the name of no topic */ }
  return {path, view, topic, options: Object.fromEntries(new URLSearchParams(query))};
}
const queryOf = options => String(new URLSearchParams(Object.entries(options).filter(([, value]) => value !== undefined && value !== '')));
const address = (path, options = {}) => `#/${path}${queryOf(options) && '?' + queryOf(options)}`;
// The address of the present view with other options. It shows the first page, unless the changes choose another.
const changed = changes => address(here.path, {...here.options, page: '', after: '', before: '', ...changes});
const link = (target, text, style = '') => html`<a class="${style}" href="${target}">${text}</a>`;
const topicLink = (name, options) => link(address('topics/' + encodeURIComponent(name), options), name);

// --- data
let here = readAddress();
let status = null;  // the last status.json
let answers = true;

// The last answer of a route that the controller needs some time for. Only one request is open at a time.
class Source {
  url = null;
  data = null;
  error = null;
  isOld = false;  // the data belongs to the previous URL, or could not be renewed
  #dataUrl = null;
  #request = null;

  // Without a URL, it forgets its data. If `keep` is set, the old data stays until the new data has come.
  choose(url, keep) {
    if (url === this.url) return;
    this.#request?.abort();
    this.#request = null;
    Object.assign(this, {url, data: url && keep ? this.data : null, error: null, isOld: true});
    this.load();
  }
  async load() {
    if (!this.url || this.#request) return;
    const request = this.#request = new AbortController();
    const failed = {error: 'This node is busy or does not answer. The page keeps trying.'};
    const timer = setTimeout(() => request.abort(), 15000);
    const answer = await fetch(this.url, {signal: request.signal})
      .then(response => response.status === 503 ? failed : response.json()).catch(() => failed);
    clearTimeout(timer);
    if (request !== this.#request) return;
    this.#request = null;
    this.isOld = answer === failed && this.data !== null && this.#dataUrl === this.url;
    if (!this.isOld) Object.assign(this, {data: answer.error ? null : answer, error: answer.error});
    this.#dataUrl = this.url;
    show();
  }
}
const offline = new Source(), listed = new Source();

function showViews() {
  const badge = (number, word) => status.metadata_known && number > 0 && html` <span class="badge">${whole(number)}<span> ${word}</span></span>`;
  const tab = (view, name, extra) => html`<a href="#/${view}" ${here.view === view && html`aria-current="page"`}>${name}${extra}</a>`;
  const {offline: partitions} = status.partitions;
  put('views', [tab('', 'Overview'), tab('brokers', 'Brokers', badge(status.brokers.filter(b => b.fenced).length, 'fenced')),
    tab('topics', 'Topics', [badge(partitions, partitions === 1 ? 'partition offline' : 'partitions offline'), badge(status.min_isr.below, 'below min ISR')]),
    tab('events', 'Events')]);
}

// Only the leader has the events and the heartbeats, so the page of a standby says where to look.
function showStandby() {
  const {leader, node, leader_address} = status;
  byId('standby').hidden = !answers || leader < 0 || leader === node || Boolean(status.watch);
  put('standby', html`This node is a standby. The leader is <b>node ${leader}</b>${leader_address && html` at <b>${leader_address}</b>`}.
    <span class="soft">Only its page has the heartbeats and the events of the cluster.</span>`);
}

function show() {
  if (status) offline.choose(status.metadata_known && status.partitions.offline > 0 ? 'offline.json' : null);
  showBanner();
  if (!status) return;
  const {watch} = status;  // only `hayward watch` sends it, which is no node
  document.body.classList.toggle('watch', Boolean(watch));
  byId('title').textContent = watch ? 'Hayward watch' : `Hayward, node ${status.node}`;
  put('about', joined([!watch && `${status.role} (${status.state})`, (!watch || status.cluster_id) && `cluster ${status.cluster_id}`,
    `version ${status.version}`, `running for ${duration(status.uptime_ms)}`].filter(Boolean), ' · '));
  showViews();
  showStandby();
  document.body.classList.toggle('stale', !answers || (status.stale && status.metadata_known));
  byId('overview').hidden = here.view !== '';
  byId('why-hidden').hidden = here.view !== '' || status.shows_topics;
  put('why-hidden', status.why_hidden && sentence(status.why_hidden));
  byId('list').hidden = here.view === '';
  const view = here.view === '' ? null : listView();
  listed.choose(view?.url ?? null, listed.path === here.path);
  listed.path = here.path;
  if (view) showList(view);
  else showOverview();
  document.title = `${status.problems.length ? '(!) ' : ''}${view ? view.heading + ' · ' : ''}Hayward ${watch ? 'watch' : status.node}`;
}

function followAddress() {
  const before = here;
  here = readAddress();
  byId('search').value = here.options.search ?? '';
  show();
  if (here.path !== before.path && !byId('views').contains(document.activeElement)) byId('heading').focus({preventScroll: true});
  if (here.path !== before.path || byId('list').getBoundingClientRect().top < 0) scrollTo(0, 0);
}
addEventListener('hashchange', followAddress);

// A search is one step in the browser's history, however many keys it takes.
let typing = null;
byId('search').addEventListener('input', () => {
  const {path} = here;
  clearTimeout(typing);
  typing = setTimeout(() => {
    if (here.path !== path) return;
    history[here.options.search ? 'replaceState' : 'pushState'](null, '', changed({search: byId('search').value}));
    followAddress();
  }, 200);
});
addEventListener('keydown', event => {
  if (event.key !== '/' || event.ctrlKey || event.metaKey || event.target === byId('search') || !byId('search').offsetParent) return;
  event.preventDefault();
  byId('search').focus();
});
byId('tiles').addEventListener('click', chooseTile);

async function refresh() {
  setTimeout(refresh, refreshMs);
  if (refresh.isOpen || (document.hidden && status)) return;
  refresh.isOpen = true;
  const fresh = await fetch('status.json', {signal: AbortSignal.timeout(5000)}).then(response => response.json()).catch(() => null);
  refresh.isOpen = false;
  answers = fresh !== null;
  status = fresh ?? status;
  show();
  offline.load();
  listed.load();
}
byId('search').value = here.options.search ?? '';
refresh();

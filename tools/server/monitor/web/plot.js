// Functions for both pages: they format numbers and draw plots.
function escapeHtml(text) {
  return String(text).replace(/[&<>"]/g, c => ({'&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;'}[c]));
}
const whole = n => Math.round(n).toLocaleString('en');
const count = (n, word) => `${whole(n)} ${word}${n === 1 ? '' : 's'}`;
function latency(ms) {
  if (ms < 1) return `${+(ms * 1000).toPrecision(2)} µs`;
  return ms < 1000 ? `${+ms.toPrecision(3)} ms` : `${+(ms / 1000).toPrecision(3)} s`;
}

// The values at which the vertical axis has a line. The axis is logarithmic by default, so that the median is visible
// beside much larger values.
function axisValues(smallest, largest, linear) {
  const power = value => 10 ** Math.floor(Math.log10(value));
  if (linear) {
    const step = [1, 2, 5, 10].map(n => n * power(largest / 4)).find(step => step * 4 >= largest);
    return [0, 1, 2, 3, 4].map(n => n * step);
  }
  const steps = [];
  for (let value = power(smallest); value < largest * 10; value *= 10) steps.push(value, 2 * value, 5 * value);
  const from = steps.findLastIndex(value => value <= smallest), to = Math.max(from + 2, steps.findIndex(value => value >= largest));
  const shown = steps.slice(from, to + 1);
  return shown.length < 6 ? shown : steps.slice(from - from % 3, Math.ceil(to / 3) * 3 + 1).filter((_, i) => i % 3 === 0);
}

// Draws `lines`, [{name, color, values}], over `times` into `element`; a value that is not positive leaves a gap. The numbers
// below the plot are the last ones, or those at the pointer. `axis` has: format(value), label(time), optional `linear`,
// `joined` (no gaps), and `ticks`: the times that get a label, by default the first, the middle and the last. With
// `dots`, each value is marked, with a ring if its line has `hollow[i]`. `tickLabel(time)` is a shorter label for the axis.
function drawPlot(element, times, lines, axis) {
  const width = element.clientWidth || 560, height = 190, left = 50, right = 8, top = 8, bottom = 24;
  const all = lines.flatMap(line => line.values).filter(value => value > 0);
  if (all.length === 0) {
    element.innerHTML = '<p class="soft">Nothing was measured.</p>';
    return;
  }
  const marks = axisValues(Math.min(...all), Math.max(...all), axis.linear);
  const scale = axis.linear ? value => value : Math.log10;
  const low = scale(marks[0]), high = scale(marks[marks.length - 1]);
  const first = times[0], span = times[times.length - 1] - first || 1;
  const x = time => left + (time - first) / span * (width - left - right);
  const y = value => top + (high - scale(value)) / (high - low) * (height - top - bottom);
  let svg = `<svg viewBox="0 0 ${width} ${height}" role="img" aria-label="${lines.map(line => escapeHtml(line.name)).join(', ')}">`;
  for (const mark of marks) {
    svg += `<line x1="${left}" x2="${width - right}" y1="${y(mark)}" y2="${y(mark)}" stroke="var(--line)"/>` +
      `<text x="${left - 7}" y="${y(mark) + 4}" text-anchor="end">${axis.format(mark)}</text>`;
  }
  let labelled = -Infinity;
  for (const time of axis.ticks ?? [first, first + span / 2, first + span]) {
    if (axis.dots && x(time) - labelled < 36) continue;
    labelled = x(time);
    const anchor = x(time) < left + 10 ? 'start' : x(time) > width - right - 16 ? 'end' : 'middle';
    svg += `<text x="${x(time)}" y="${height - 6}" text-anchor="${anchor}">${(axis.tickLabel ?? axis.label)(time)}</text>`;
  }
  for (const line of lines) {
    let path = '', dots = '', pen = 'M';
    line.values.forEach((value, i) => {
      if (!(value > 0)) { if (!axis.joined) pen = 'M'; return; }
      path += `${pen}${x(times[i]).toFixed(1)},${y(value).toFixed(1)}`;
      if (axis.dots || (pen === 'M' && !(line.values[i + 1] > 0))) {  // a single value is always a dot
        const look = line.hollow?.[i] ? `r="4" fill="var(--card)" stroke="${line.color}" stroke-width="2"` : `r="${axis.dots ? 3.5 : 2.5}" fill="${line.color}"`;
        dots += `<circle cx="${x(times[i]).toFixed(1)}" cy="${y(value).toFixed(1)}" ${look}/>`;
      }
      pen = 'L';
    });
    svg += `<path d="${path}" fill="none" stroke="${line.color}" stroke-width="2" stroke-linejoin="round" stroke-linecap="round"/>` + dots;
  }
  element.innerHTML = svg + `<line y1="${top}" y2="${height - bottom}" stroke="var(--soft)" stroke-dasharray="2 3"/></svg><div class="legend"></div>`;

  const pointer = element.querySelector('svg > line:last-child'), legend = element.lastChild;
  const last = values => values.findLast(value => value > 0);
  const read = () => {
    const time = first + (element.pointed - left) / (width - left - right) * span;
    const at = element.pointed === undefined ? -1 :
      times.reduce((best, t, i) => Math.abs(t - time) < Math.abs(times[best] - time) ? i : best, 0);
    pointer.setAttribute('visibility', at < 0 ? 'hidden' : 'visible');
    if (at >= 0) for (const end of ['x1', 'x2']) pointer.setAttribute(end, x(times[at]));
    legend.innerHTML = lines.map(line => {
      const value = at < 0 ? last(line.values) : line.values[at];
      return `<span><i style="background:${line.color}"></i>${escapeHtml(line.name)} <b>${value > 0 ? axis.format(value) : '-'}</b></span>`;
    }).join('') + (at < 0 ? '' : `<span>at <b>${axis.label(times[at])}</b></span>`);
  };
  element.onpointermove = event => { element.pointed = event.clientX - element.getBoundingClientRect().left; read(); };
  element.onpointerleave = () => { element.pointed = undefined; read(); };
  read();
}

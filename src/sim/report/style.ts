/**
 * Style and the only script of a report. The colors are distinguishable with color blindness. The page follows the
 * light or dark mode of the browser. Text in charts grows on narrow screens, where charts shrink.
 */

export const LIGHT = ['#0067b0', '#d1570b', '#00875f', '#a23b8f', '#8a6d00', '#3a9bd9', '#b3261e', '#6b7280'];
const DARK = ['#5cb2f5', '#ff9a57', '#3fcf9f', '#e08fd0', '#e2c044', '#a5d8ff', '#ff8a80', '#a3aab5'];

const colors = (palette: readonly string[]): string => palette.map((color, i) => `--c${i}: ${color};`).join(' ');

export const STYLE = `
:root { color-scheme: light dark; --ink: #1c2430; --paper: #fff; --soft: #5b6675; --rule: #d9dee5; --good: #00704f;
  --bad: #b3261e; --muted: #a3aab5; ${colors(LIGHT)} }
@media (prefers-color-scheme: dark) { :root { --ink: #e4e8ee; --paper: #14181e; --soft: #9aa5b4; --rule: #333b47;
  --good: #3fcf9f; --bad: #ff8a80; --muted: #5b6675; ${colors(DARK)} } }
* { box-sizing: border-box; }
body { font: 15px/1.5 system-ui, sans-serif; max-width: 76rem; margin: 0 auto; padding: 1.5rem 1rem 4rem;
  color: var(--ink); background: var(--paper); }
h1 { font-size: 1rem; color: var(--soft); margin: 0; }
.answer { font-size: 1.5rem; line-height: 1.35; font-weight: 600; margin: 0.4rem 0 1.5rem; overflow-wrap: anywhere; }
.finding { font-size: 1.05rem; } header .lines { max-width: 48rem; }
h2 { font-size: 1.2rem; margin: 2.5rem 0 0.3rem; }
p { margin: 0.3rem 0; max-width: 60rem; } .note { color: var(--soft); font-size: 0.9em; }
a { color: var(--c0); } nav { margin: 1rem 0; }
dl { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(11rem, 42%), 1fr)); gap: 0.7rem 1.5rem;
  margin: 1.2rem 0; }
dt { color: var(--soft); font-size: 0.85em; } dd { margin: 0; overflow-wrap: anywhere; }
.parts { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(100%, 30rem), 1fr));
  gap: 0.8rem 2rem; }
.parts > :not(.lines) { grid-column: 1 / -1; }
figure { margin: 0; min-width: 0; position: relative; container-type: inline-size; break-inside: avoid; }
figcaption { font-weight: 600; } .bars svg { max-width: 52rem; min-width: 34rem; font-size: 12px; }
.bars { overflow-x: auto; }
.key { font-size: 0.85em; color: var(--soft); margin: 0 0 0.2rem; }
.key span { display: inline-block; margin-right: 1rem; }
.key i { display: inline-block; width: 0.8em; height: 0.8em; margin-right: 0.35em; border-radius: 2px;
  background: var(--c); }
svg { display: block; width: 100%; height: auto; font-size: 11px; }
svg text { fill: var(--ink); paint-order: stroke; stroke: var(--paper); stroke-width: 3px; }
.grid { stroke: var(--rule); } svg .tick { fill: var(--soft); }
.hangs { dominant-baseline: hanging; pointer-events: none; }
.mark { stroke: var(--soft); stroke-dasharray: 4 3; }
.line, .edge { fill: none; stroke: var(--c); stroke-linejoin: round; stroke-linecap: round; }
.line { stroke-width: 1.7; } .edge { stroke-width: 0.7; opacity: 0.7; } .band { fill: var(--c); }
.reading { fill: transparent; } .reading:hover { fill: var(--ink); fill-opacity: 0.1; }
${LIGHT.map((_, i) => `.c${i} { --c: var(--c${i}); }`).join(' ')}
.tip { position: absolute; pointer-events: none; white-space: pre-wrap; font-size: 0.85em; line-height: 1.4; z-index: 1;
  background: var(--paper); border: 1px solid var(--rule); border-radius: 4px; padding: 0.3rem 0.6rem;
  box-shadow: 0 2px 8px #0003; font-variant-numeric: tabular-nums; max-width: 100%; overflow: hidden; }
@container (max-width: 26rem) { .lines svg { font-size: 17px; } .lines .odd { display: none; } }
.table { overflow-x: auto; } caption { text-align: left; font-weight: 600; }
table { border-collapse: collapse; font-size: 0.93em; margin: 0.4rem 0; font-variant-numeric: tabular-nums; }
th, td { padding: 0.2rem 0.8rem; text-align: right; border-bottom: 1px solid var(--rule); vertical-align: top;
  white-space: nowrap; }
thead th { color: var(--soft); font-weight: 600; } tbody th { font-weight: 400; } th:first-child { padding-left: 0; }
th.text, td.text, tbody th { text-align: left; } td.text { white-space: normal; }
.good { color: var(--good); } .bad { color: var(--bad); font-weight: 600; }
@media print { body { max-width: none; padding: 0; font-size: 10pt; } nav { display: none; }
  .parts { grid-template-columns: 1fr 1fr; gap: 0.5rem 1rem; } .key i, .band { print-color-adjust: exact; }
  h2 { break-after: avoid; } tr { break-inside: avoid; } .table { overflow: visible; } }
`;

/**
 * Shows the titles of chart columns immediately, next to the pointer or finger. Without script they are native
 * tooltips.
 */
export const SCRIPT = `
for (const chart of document.querySelectorAll('.lines')) {
  const texts = new Map();
  for (const title of chart.querySelectorAll('.reading title')) {
    texts.set(title.parentNode, title.textContent);
    title.remove();
  }
  const tip = document.createElement('div');
  tip.className = 'tip';
  tip.hidden = true;
  chart.append(tip);
  const tell = (event) => {
    const text = texts.get(event.target);
    tip.hidden = text === undefined;
    if (tip.hidden) return;
    tip.textContent = text;
    const frame = chart.getBoundingClientRect();
    const column = event.target.getBoundingClientRect();
    const right = column.right - frame.left + 8;
    const left = column.left - frame.left - 8 - tip.offsetWidth;
    tip.style.left = Math.max(0, right + tip.offsetWidth > frame.width ? left : right) + 'px';
    tip.style.top = column.top - frame.top + 'px';
  };
  chart.addEventListener('pointerover', tell);
  chart.addEventListener('pointerdown', tell);
  chart.addEventListener('pointerleave', () => { tip.hidden = true; });
}
`;

// The parts from which the views are made. Preact inserts every value as text.
import htm from "./libraries/htm/htm.mjs";
import { Component, h } from "./libraries/preact/preact.mjs";
import { host, language, number } from "./format.js";

export const html = htm.bind(h);

export const Section = ({ id, title, note, children }) => html`
  <section id=${id} class="card" tabindex="-1" aria-labelledby="${id}-title">
    <header><h2 id="${id}-title">${title}</h2>${note && html`<p>${note}</p>`}</header>
    ${children}
  </section>`;

export const Dot = ({ node }) => html`<i class="dot color-${node?.color}" />`;

// Names a node. The address is for one that is no longer a member.
export const NodeName = ({ node, address = node.address }) => html`
  <span class="node" title=${address}>
    <${Dot} node=${node} />${node?.language && html`<b>${language(node.language)}</b>`}<span>${host(address) || "this node"}</span>
  </span>`;

export const ActorName = ({ actor }) =>
  actor.key ? html`<code title=${actor.actor}>${actor.group.split("/").pop()}/<mark>${actor.key}</mark></code>` : html`<code>${actor.actor}</code>`;

// A figure that is normally 0.
export const Unusual = ({ value, format = number, tone = "warning" }) =>
  value > 0 ? html`<b class=${tone}>${format(value)}</b>` : html`<span class="faint">–</span>`;

export const Bar = ({ share }) => html`<span class="bar"><i style=${{ width: `${Math.min(share, 1) * 100}%` }} /></span>`;

export function Sparkline({ values }) {
  const top = Math.max(...values) || 1;
  const points = values.map((value, index) => `${(100 * index) / Math.max(values.length - 1, 1)},${19 - (17 * value) / top}`).join(" ");
  return html`
    <svg class="sparkline" viewBox="0 0 100 20" preserveAspectRatio="none" aria-hidden="true">
      <polygon points="0,20 ${points} 100,20" /><polyline points=${points} />
    </svg>`;
}

// Shows the first items of a list, and a button for all. Its child is a function that draws them.
export class Limited extends Component {
  render({ items, limit, empty, children: draw }, { all }) {
    if (items.length === 0) return html`<p class="empty">${empty}</p>`;
    return html`
      ${draw(all ? items : items.slice(0, limit))}
      ${items.length > limit && html`
        <button class="more" aria-expanded=${!!all} onClick=${() => this.setState({ all: !all })}>
          ${all ? "Show fewer" : `Show all ${number(items.length)}`}
        </button>`}`;
  }
}

// A column has a title, and a function `cell` of a row. With a `field`, it has numbers, and can sort the rows.
// A narrow screen hides the columns that are `extra`.
export class Table extends Component {
  render({ label, columns, rows, rowClass, limit = 10, empty }, { order }) {
    const classOf = (column) => `${column.field ? "number" : ""} ${column.extra ? "extra" : ""}`;
    const heading = (column) => {
      const sorted = order && column.field === order;
      return html`
        <th scope="col" class=${classOf(column)} aria-sort=${sorted ? "descending" : undefined}>
          ${column.field ? html`<button onClick=${() => this.setState({ order: sorted ? null : column.field })}>${column.title}</button>` : column.title}
        </th>`;
    };
    const line = (row) => html`
      <tr class=${rowClass?.(row)}>
        ${columns.map((column) => html`<td class=${classOf(column)}>${column.cell?.(row) ?? number(row[column.field])}</td>`)}
      </tr>`;
    return html`
      <${Limited} items=${order ? [...rows].sort((a, b) => b[order] - a[order]) : rows} limit=${limit} empty=${empty}>
        ${(shown) => html`
          <div class="scroll">
            <table aria-label=${label}><thead><tr>${columns.map(heading)}</tr></thead><tbody>${shown.map(line)}</tbody></table>
          </div>`}
      <//>`;
  }
}

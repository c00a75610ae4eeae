// The sections of the page. Each draws a part of what summarize() returns.
import { Chart } from "./chart.js";
import { bytes, clock, counted, duration, latency, number, percent } from "./format.js";
import { sum } from "./model.js";
import { ActorName, Bar, Dot, entityOf, html, Limited, Linked, linkTo, NodeName, Section, Sparkline, Table, Unusual } from "./parts.js";

const MOST_CELLS = 500; // more partitions are shown only as shares
const HOUR_MS = 3_600_000;
const MOST_NODES = 3; // of one problem
export const toneOf = (problem) => (problem.severity === "warning" ? "warning" : "danger");

const Where = ({ nodes, cluster }) => html`
  <div class="where">
    ${nodes.slice(0, MOST_NODES).map((address) => html`<${NodeName} node=${cluster.byAddress.get(address)} address=${address} />`)}
    ${nodes.length > MOST_NODES && html`<span title=${nodes.slice(MOST_NODES).join("\n")}>and ${nodes.length - MOST_NODES} more</span>`}
  </div>`;

const Effects = ({ effects, cluster }) => html`
  <details class="effects">
    <summary>${counted(effects.length, "effect")}: ${[...new Set(effects.map(({ kind }) => kind))].join(", ")}</summary>
    <ul>${effects.map((effect) => html`<${Problem} problem=${effect} cluster=${cluster} />`)}</ul>
  </details>`;

export const Problem = ({ problem, cluster }) => html`
  <li class="problem ${toneOf(problem)}">
    <span class="badge">${problem.kind}</span>
    <p><${Linked} text=${problem.text} names=${cluster.names} about=${problem} /></p>
    <${Where} nodes=${problem.nodes} cluster=${cluster} />
    ${(problem.stack || problem.trace) && html`
      <details>
        <summary>${problem.stack ? "Stack" : "Trace"}</summary>
        <pre>${[problem.actor, problem.trace && `trace ${problem.trace}`, problem.stack].filter(Boolean).join("\n")}</pre>
      </details>`}
    ${problem.effects?.length > 0 && html`<${Effects} effects=${problem.effects} cluster=${cluster} />`}
  </li>`;

export function Problems({ cluster }) {
  const { problems, answering } = cluster;
  const ended = cluster.episodes.filter((episode) => !episode.lasts).length;
  const seen = new Map(); // a problem keeps its element, and so its open stack, while others come and go
  const keyOf = ({ node, kind, actor }, name = node + kind + actor) => name + seen.set(name, (seen.get(name) ?? 0) + 1).get(name);
  return html`
    <section id="problems" tabindex="-1" aria-labelledby="problems-title">
      <header class=${problems.length ? toneOf(problems[0]) : "good"}>
        <h2 id="problems-title" aria-live="polite">${problems.length ? counted(problems.length, "problem") : "No problems"}</h2>
        <p>${counted(answering.length, "node")} with ${counted(sum(answering, "total_actors"), "actor")}</p>
        ${ended > 0 && html`<a href="#history">${counted(ended, "earlier problem")} in the last hour</a>`}
      </header>
      ${problems.length > 0 && html`
        <${Limited} items=${problems} limit=${6}>
          ${(shown) => html`<ul>${shown.map((problem) => html`<${Problem} key=${keyOf(problem)} problem=${problem} cluster=${cluster} />`)}</ul>`}
        <//>`}
    </section>`;
}

export const Charts = ({ history }) => html`
  <div class="charts">
    <${Chart} history=${history} title="Asks a second" field="asks" format=${number} least=${10} />
    <${Chart} history=${history} title="Failed asks a second" field="failed_asks" format=${number} least=${1} tone="danger" />
    <${Chart} history=${history} title="Latency of asks" field="latency" lines=${["p99", "median"]} format=${latency} tick=${latency} least=${0.001} />
    <${Chart} history=${history} title="Messages a second" field="total_rate" format=${number} least=${10} />
    <${Chart} history=${history} title="Waiting messages" field="total_waiting" format=${number} least=${10} />
    <${Chart} history=${history} title="Failed or lost a second" field="errors" format=${number} least=${1} />
    <${Chart} history=${history} title="CPU, of one core" field="cpu" format=${percent} tick=${percent} least=${0.1} />
  </div>`;

// Each bar shows when in the last hour its problem has lasted.
export function History({ cluster }) {
  const place = (ms) => 100 * Math.min(Math.max(1 - (cluster.time_ms - ms) / HOUR_MS, 0), 1);
  const line = (episode) => html`
    <li class=${toneOf(episode)}>
      <span class="badge">${episode.kind}</span>
      <time>${clock(episode.first_ms)} – ${episode.lasts ? "now" : clock(episode.last_ms)}</time>
      <span class="span" aria-hidden="true">
        <i style=${{ right: `${100 - place(episode.last_ms)}%`, width: `${place(episode.last_ms) - place(episode.first_ms)}%` }} />
      </span>
      <p><${Linked} text=${episode.text} names=${cluster.names} about=${episode} /></p>
      <${Where} nodes=${episode.nodes} cluster=${cluster} />
    </li>`;
  return html`
    <${Section} id="history" title="Problems of the last hour" note="the latest first">
      <${Limited} items=${cluster.episodes} limit=${5} empty="No node has had a problem.">${(shown) => html`<ol>${shown.map(line)}</ol>`}<//>
    <//>`;
}

function Status({ node }) {
  const trouble = !node.reachable ? "unreachable" : node.silent ? "silent" : "";
  const tone = trouble ? "danger" : ["up", "alone"].includes(node.status) ? "good" : "warning";
  return html`<span class="status ${tone}" title=${node.status}>${trouble || node.status}</span>${node.leader && html`<span class="tag">leader</span>`}`;
}

export function Nodes({ cluster }) {
  const busiest = Math.max(1, ...cluster.nodes.map((node) => node.total_rate));
  const columns = [
    { title: "Node", cell: (node) => html`<${NodeName} node=${node} />` },
    { title: "Status", cell: (node) => html`<${Status} node=${node} />` },
    { title: "Roles", extra: true, cell: (node) => node.roles.join(", ") },
    { title: "Version", extra: true, cell: (node) => node.version },
    { title: "Motet", extra: true, cell: (node) => node.motet_version || "unknown" },
    { title: "Uptime", extra: true, field: "uptime", cell: (node) => duration(node.uptime) },
    { title: "Actors", extra: true, field: "total_actors" },
    { title: "Messages/s", field: "total_rate", cell: (node) => html`${number(node.total_rate)}<${Bar} share=${node.total_rate / busiest} />` },
    { title: "CPU", field: "cpu", cell: (node) => percent(node.cpu) },
    { title: "Memory", extra: true, field: "memory", cell: (node) => bytes(node.memory) },
    { title: "Paused", extra: true, field: "paused", cell: (node) => html`<${Unusual} value=${node.paused} format=${duration} />` },
  ];
  const isWell = (node) => node.reachable && !node.silent;
  return html`
    <${Section} id="nodes" title="Nodes">
      <${Table} label="Nodes" columns=${columns} rows=${[...cluster.nodes].sort((a, b) => isWell(a) - isWell(b))} limit=${12}
        rowClass=${(node) => `color-${node.color} ${node.silent ? "old" : ""}`} empty="This node is not a member yet." />
    <//>`;
}

export function Releases({ cluster }) {
  const share = ({ partitions, count }) => partitions / Math.max(count, 1);
  const columns = [
    { title: "Class", cell: ({ group }) => html`<code>${group.split("/").pop()}</code>` },
    { title: "Release", field: "release" },
    { title: "Hosts", cell: ({ nodes }) => html`<${Where} nodes=${nodes} cluster=${cluster} />` },
    { title: "Keys", field: "partitions", cell: (each) => html`${percent(share(each))}<${Bar} share=${share(each)} />` },
  ];
  const isMixed = (each) => cluster.releases.some((other) => other !== each && other.group === each.group);
  return cluster.releases.length > 0 && html`
    <${Section} id="releases" title="Releases" note="of durable classes; a higher number is newer">
      <${Table} label="Releases of each class" columns=${columns} rows=${[...cluster.releases].sort((a, b) => isMixed(b) - isMixed(a))} limit=${6} />
    <//>`;
}

export function Stores({ cluster }) {
  const tone = ({ status }) => (status === "open" ? "good" : status === "failing" ? "danger" : "warning");
  const columns = [
    { title: "Node", cell: (store) => html`<${NodeName} node=${store.node} />` },
    { title: "Store", extra: true, cell: (store) => html`<code>${store.name}</code>` },
    { title: "Status", cell: (store) => html`<span class="status ${tone(store)}">${store.status}</span>` },
    { title: "Steps", extra: true, field: "steps" },
    { title: "Mean commit", extra: true, field: "commit_time", cell: (store) => duration(store.commit_time) },
    { title: "Wait", field: "wait", cell: (store) => html`<${Unusual} value=${store.wait} format=${duration} />` },
    { title: "Lag", extra: true, field: "lag", cell: (store) => html`<${Unusual} value=${store.lag} format=${duration} />` },
    { title: "Followers", extra: true, field: "followers" },
    { title: "Backlog", field: "waiting" },
    { title: "Oldest", extra: true, cell: (store) => store.oldest_age > 0 && html`${duration(store.oldest_age)} <code><${Linked} text=${store.oldest} names=${cluster.names} /></code>` },
    { title: "Parked", field: "parked", cell: (store) => html`<${Unusual} value=${store.parked} />` },
  ];
  return cluster.stores.length > 0 && html`
    <${Section} id="store" title="Store" note="of durable entities">
      <${Table} label="Store of each node" columns=${columns} rows=${cluster.stores} limit=${5} />
    <//>`;
}

export function Tasks({ cluster }) {
  const columns = [
    { title: "Kind", cell: (each) => html`<code>${each.kind}</code>${each.error && html`<small>${each.error}</small>`}` },
    { title: "Status", cell: ({ status }) => html`<span class="status ${status === "served" ? "good" : "warning"}">${status}</span>` },
    { title: "Waiting", field: "waiting" },
    { title: "Wait", extra: true, field: "wait", cell: (each) => html`<${Unusual} value=${each.wait} format=${duration} />` },
    { title: "Delayed", extra: true, field: "delayed" },
    { title: "Running", extra: true, field: "running" },
    { title: "Failing", field: "failing", cell: (each) => html`<${Unusual} value=${each.failing} />` },
    { title: "Parked", extra: true, field: "parked", cell: (each) => html`<${Unusual} value=${each.parked} tone="danger" />` },
  ];
  const urgent = (each) => each.failing + each.parked > 0 || each.status !== "served";
  return cluster.tasks.length > 0 && html`
    <${Section} id="kinds" title="Tasks" note="by kind, at the last count">
      <${Table} label="Kinds of tasks" columns=${columns} rows=${[...cluster.tasks].sort((a, b) => urgent(b) - urgent(a))} />
    <//>`;
}

export function Groups({ cluster, history }) {
  const rates = (group) => history.map((sample) => sample.groups?.get(group.name) ?? 0);
  const columns = [
    { title: "Group", cell: (group) => html`<code>${group.name}</code>` },
    { title: "Nodes", extra: true, cell: ({ nodes }) => html`<span class="dots">${nodes.length > 8 ? nodes.length : nodes.map((node) => html`<${Dot} node=${node} />`)}</span>` },
    { title: "Actors", extra: true, field: "actors" },
    { title: "Messages/s", field: "rate" },
    { title: "Last minutes", extra: true, cell: (group) => html`<${Sparkline} values=${rates(group)} />` },
    { title: "Waiting", field: "waiting", cell: (group) => html`<${Unusual} value=${group.waiting} />` },
    { title: "Handler p99", extra: true, field: "p99", cell: (group) => (group.p99 > 0 ? duration(group.p99) : html`<${Unusual} />`) },
    { title: "Oldest handler", extra: true, field: "oldest_handler", cell: (group) => html`<${Unusual} value=${group.oldest_handler} format=${duration} />` },
    { title: "Failures/s", field: "failure_rate", cell: (group) => html`<${Unusual} value=${group.failure_rate} tone="danger" />` },
  ];
  const urgent = (group) => group.waiting + group.oldest_handler + group.failure_rate > 0;
  return html`
    <${Section} id="actors" title="Actors" note="by group, on all nodes">
      <${Table} label="Groups of actors" columns=${columns} rows=${[...cluster.groups].sort((a, b) => urgent(b) - urgent(a))} empty="No program has spawned an actor." />
    <//>`;
}

export function Busiest({ cluster }) {
  const handler = (actor) => html`<small>${actor.waits ? "waits in" : "handles"} ${actor.type} for ${duration(actor.age)}</small>`;
  const columns = [
    { title: "Actor", cell: (actor) => html`<${ActorName} actor=${actor} />${actor.age > 0 && handler(actor)}` },
    { title: "Node", extra: true, cell: (actor) => html`<${NodeName} node=${actor.node} />` },
    { title: "Messages/s", extra: true, field: "rate" },
    { title: "Busy", field: "busy", cell: (actor) => percent(actor.busy) },
    { title: "Waiting", field: "waiting", cell: (actor) => html`<${Unusual} value=${actor.waiting} />` },
  ];
  return html`
    <${Section} id="busiest" title="Busiest actors">
      <${Table} label="Busiest actors" columns=${columns} rows=${cluster.actors} limit=${5} empty="No actor is busy or has a backlog." />
    <//>`;
}

function Partitions({ partitions: { group, count, shares, owners }, found }) {
  const cell = (_, index) => html`<i class="color-${owners.get(index)?.color} ${index === found ? "found" : ""}" title="partition ${index}" />`;
  return html`
    <div class="partitions">
      <p><code>${group}</code> <span>${counted(count, "partition")}</span></p>
      ${count <= MOST_CELLS && html`<div class="cells" aria-hidden="true">${Array.from({ length: count }, cell)}</div>`}
      <ul>
        ${shares.map((share) => html`<li><${NodeName} node=${share.node} /> (${number(share.here.length)})</li>`)}
        ${owners.size < count && html`<li class="warning">${number(count - owners.size)} on no node that answers</li>`}
      </ul>
    </div>`;
}

// onKey: gets the key that the user has entered without a name. The next snapshot has its places.
export function Keys({ cluster, onKey }) {
  const { places } = cluster;
  const submit = (event) => {
    event.preventDefault();
    const entered = event.target.elements.key.value.trim();
    if (/^[\w-]*\/./.test(entered)) location.hash = linkTo(entered);
    else onKey(entered);
  };
  const place = ({ group, key, partition, node }) => html`
    <li>
      <a class="key" href=${linkTo(entityOf({ group, key }))}><code>${group} <mark>${key}</mark></code></a> is in partition ${partition}${node ? ", on " : ", which has no node now"}
      ${node && html`<${NodeName} node=${cluster.byAddress.get(node)} address=${node} />`}
    </li>`;
  return html`
    <${Section} id="keys" title="Keys">
      <form role="search" onSubmit=${submit}>
        <input id="key" name="key" aria-label="Key" aria-keyshortcuts="/" placeholder="orders/4711, or only a key" maxlength="1800" autocomplete="off" spellcheck=${false} />
        <button>Find</button>
      </form>
      <ul class="places" aria-live="polite">${places.map(place)}</ul>
      <${Limited} items=${cluster.partitions} limit=${3} empty="No program has spawned partitions.">
        ${(shown) => shown.map((each) => html`<${Partitions} partitions=${each} found=${places.find(({ group }) => group === each.group)?.partition} />`)}
      <//>
    <//>`;
}

export function Lost({ cluster }) {
  const columns = [
    { title: "Target", cell: (lost) => html`<code><${Linked} text=${lost.target} names=${cluster.names} /></code>` },
    { title: "Type", extra: true, cell: (lost) => html`<code>${lost.type}</code>` },
    { title: "Cause", cell: (lost) => html`<code>${lost.cause}</code>` },
    { title: "Node", extra: true, cell: (lost) => html`<${NodeName} node=${lost.node} />` },
    { title: "Count", field: "count" },
    { title: "First", extra: true, field: "first_ms", cell: (lost) => clock(lost.first_ms) },
    { title: "Last", extra: true, field: "last_ms", cell: (lost) => clock(lost.last_ms) },
  ];
  return html`
    <${Section} id="lost" title="Lost messages">
      <${Table} label="Lost messages" columns=${columns} rows=${cluster.lost} limit=${5} empty="No message was lost." />
    <//>`;
}

export function Events({ cluster }) {
  const line = ({ time_ms, level, text, node }) => html`
    <li><time>${clock(time_ms)}</time><${NodeName} node=${node} /><p class=${level === "error" ? "danger" : level === "warning" ? level : ""}>
      <${Linked} text=${text} names=${cluster.names} />
    </p></li>`;
  return html`
    <${Section} id="events" title="Events" note="the latest first">
      <${Limited} items=${cluster.events} limit=${8} empty="Nothing has happened yet.">${(shown) => html`<ol>${shown.map(line)}</ol>`}<//>
    <//>`;
}

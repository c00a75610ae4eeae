// The view of one key: what its host and the store have of it.
import { counted, duration, latency, moment, number, relative } from "./format.js";
import { checked, visible } from "./model.js";
import { ActorName, html, NodeName, Section, Table } from "./parts.js";
import { Problem } from "./views.js";

const payload = (value) => value; // any JSON
const optional = (shape) => (value) => (value === null || value === undefined ? null : checked(value, shape));
const PAYLOAD = { value: payload, base64: "", cut: false };
const MESSAGE = { id: "", path: "", key: "", key_hex: "", type: "", due: "", stored: "", reminder: "", schedule: "", attempts: 0, error: "", ...PAYLOAD };
const VIEW = {
  path: "", key: "", key_hex: "", values: false, host: "", partition: optional(0), running: false, durable: optional(false),
  mailbox: 0, followers: 0, hindrance: "", handler: optional({ type: "", age: 0, trace: "", stack: "" }), unanswered: [""],
  calls: [{ time: "", kind: "", type: "", duration: optional(0), outcome: "", error: "", trace: "", node: "" }],
  store_error: "", last_step: "", more: [""],
  state: optional({ type: "", version: 0, size: 0, ...PAYLOAD }),
  rows: [{ collection: "", locked: false, latest: [{ id: payload, ...PAYLOAD }] }],
  tasks: [{ name: "", id: "", type: "", status: "", attempts: 0, error: "", since: "" }],
  reminders: [MESSAGE], waiting: [MESSAGE], sent: [MESSAGE],
};

// An integer of 64 bits keeps all its digits, if the browser can do that.
export function readView(text) {
  const exact = (_, value, found) => (Math.abs(value) > Number.MAX_SAFE_INTEGER && typeof value === "number" && JSON.rawJSON?.(found.source)) || value;
  return checked(JSON.parse(text, exact), VIEW);
}

// A name in JSON, or another text, or a number or constant.
const TOKEN = /("(?:[^"\\]|\\.)*":?|-?\d[\d.e+-]*|true|false|null)/;

function Value({ of: { value, base64, cut }, indent }) {
  const text = value === undefined ? "" : visible(JSON.stringify(value, null, indent ? 2 : 1));
  const token = (word) => html`<span class=${word.endsWith(":") ? "name" : word.startsWith('"') ? "text" : "constant"}>${word}</span>`;
  const words = (indent ? text : text.replace(/\n */g, " ")).split(TOKEN).map((word, at) => (at % 2 ? token(word) : word));
  return html`<code class="json">${base64 ? `base64 ${base64}` : words}${cut && html`<span class="tag">cut</span>`}</code>`;
}

// A time of RFC 3339, or a word such as "parked".
function Time({ text, now }) {
  const ms = /^\d{4}-/.test(text) ? Date.parse(text) : NaN;
  if (Number.isNaN(ms)) return text === "parked" ? html`<span class="status danger">parked</span>` : text || html`<span class="faint">–</span>`;
  return html`<time title=${text}>${moment(ms)} <span>${relative(ms, now)}</span></time>`;
}

const Failures = ({ of: { attempts, error } }) =>
  attempts > 0 || error
    ? html`${attempts > 0 && html`<b class="danger">${counted(attempts, "failure")}</b>`}${error && html`<small>${error}</small>`}`
    : html`<span class="faint">–</span>`;

const bytesOf = (hex) => hex.replace(/../g, "%$&");

function Title({ view, entity }) {
  const key = view?.key || bytesOf(view?.key_hex ?? "");
  const [tone, status] = !view ? [] : view.handler ? ["warning", "busy"] : view.running ? ["good", "running"]
    : view.host ? ["", "not running"] : ["warning", view.unanswered.length > 0 ? "host unknown" : "no host"];
  return html`
    <header class="title">
      <h2 id="key-title">${key ? html`${view.path.split("/").pop()}/<mark>${key}</mark>` : view?.path || visible(entity)}</h2>
      ${status && html`<span class="status ${tone}">${status}</span>`}
    </header>`;
}

function Facts({ view, cluster, now }) {
  const fact = (name, value) => html`<div class="card"><dt>${name}</dt><dd>${value ?? html`<span class="faint">–</span>`}</dd></div>`;
  return html`
    <dl class="facts">
      ${fact("Host", view.host ? html`<${NodeName} node=${cluster?.byAddress.get(view.host)} address=${view.host} />` : null)}
      ${fact("Partition", view.partition)}
      ${fact("Last stored step", html`<${Time} text=${view.last_step} now=${now} />`)}
      ${fact("In its mailbox", view.running ? counted(view.mailbox, "message") : null)}
      ${fact("Followers", view.host && view.durable ? number(view.followers) : null)}
    </dl>`;
}

// What is wrong with this key, or with the view.
function Troubles({ view, entity, cluster }) {
  const { handler, hindrance, store_error, unanswered } = view;
  const isOwn = (problem) => problem.group === view.path && (problem.entity === entity || problem.key === view.key);
  const own = (cluster?.problems ?? [])
    .map((problem) => ({ ...problem, effects: problem.effects.filter(isOwn) }))
    .filter((problem) => isOwn(problem) || problem.effects.length > 0);
  const trouble = (kind, text, fields) => ({ kind, text, severity: "warning", nodes: [], ...fields });
  const all = [
    ...own,
    handler && !own.some(({ kind }) => kind === "stuck") &&
      trouble("busy", `It has handled ${handler.type} for ${duration(handler.age)}.`, { trace: handler.trace, stack: handler.stack }),
    hindrance && trouble("held up", `It ${hindrance}`),
    store_error && trouble("store", `The stored data cannot be read: ${store_error}`, { severity: "critical" }),
    unanswered.length > 0 && trouble("no answer", "These members are silent, or run an earlier release of Motet.", { nodes: unanswered }),
  ].filter(Boolean);
  const known = cluster ?? { names: new Set(), byAddress: new Map() };
  return all.length > 0 && html`<ul class="troubles">${all.map((problem) => html`<${Problem} key=${problem.kind + (problem.node ?? "")} problem=${problem} cluster=${known} />`)}</ul>`;
}

function State({ view: { state, durable, store_error, values } }) {
  const size = state && (state.size < 1e4 ? counted(state.size, "byte") : `${number(state.size / 1000)} kB`);
  const none = store_error ? "It is unknown." : durable === false ? "It is only in memory, because the actor is not durable." : "The store has no state for this key.";
  return html`
    <${Section} id="state" title="State" note=${state && `${state.type}, version ${state.version}, ${size}`}>
      ${state && values ? html`<pre><${Value} of=${state} indent /></pre>` : html`<p class="empty">${state ? "Its value needs the token." : none}</p>`}
    <//>`;
}

function Calls({ view, now }) {
  const tone = ({ outcome }) => (outcome === "OK" ? "good" : outcome === "REFUSAL" ? "warning" : "danger");
  const outcome = (call) => (call.outcome === "REFUSAL" ? "refused" : call.outcome.toLowerCase().replaceAll("_", " "));
  const columns = [
    { title: "Time", cell: (call) => html`<${Time} text=${call.time} now=${now} />` },
    { title: "Call", wraps: true, cell: (call) => html`
      <code>${call.type}</code>${call.kind !== "message" && html` <span class="kind">${call.kind}</span>`}
      ${call.error && html`<small class=${tone(call)}>${call.error}</small>`}` },
    { title: "Outcome", cell: (call) => html`<span class="status ${tone(call)}">${outcome(call)}</span>` },
    { title: "Took", extra: true, field: "duration", cell: (call) => (call.duration === null ? "" : latency(call.duration)) },
    { title: "Trace", extra: true, cell: (call) => (call.trace ? html`<code class="trace" title=${call.trace}>${call.trace}</code>` : html`<span class="faint">–</span>`) },
  ];
  return html`
    <${Section} id="calls" title="Last calls" note="the latest first">
      <${Table} label="Last calls" columns=${columns} rows=${view.calls} empty="No node remembers a call of this key." />
    <//>`;
}

// A list of the store. It is left out while it is empty.
const Stored = ({ view, id, title, note, columns, rows = view[id] }) =>
  rows.length > 0 && html`
    <${Section} id=${id} title=${title} note=${[note, view.more.includes(id) && "the store has more"].filter(Boolean).join("; ")}>
      <${Table} label=${title} columns=${columns} rows=${rows} />
    <//>`;

function Lists({ view, now }) {
  const time = (title, field, extra) => ({ title, extra, cell: (row) => html`<${Time} text=${row[field]} now=${now} />` });
  const call = { title: "Call", wraps: true, cell: (row) => html`<code>${row.type}</code> ${view.values && html`<${Value} of=${row} />`}` };
  const failures = { title: "Failures", wraps: true, cell: (row) => html`<${Failures} of=${row} />` };
  const id = { title: "Id", extra: true, cell: (row) => html`<code class="trace" title=${row.id}>${row.id}</code>` };
  const receiver = ({ path, key, key_hex }) => ({
    actor: path, group: path, key: key || bytesOf(key_hex), entity: key_hex && `${path.split("/").pop()}/${bytesOf(key_hex)}`,
  });
  const none = [["tasks", "tasks"], ["reminders", "reminders"], ["waiting", "waiting posts"], ["sent", "sent posts that still wait"]]
    .filter(([list]) => view[list].length === 0).map(([, name]) => name);
  return html`
    <${Stored} view=${view} id="tasks" title="Tasks" columns=${[
      { title: "Name", cell: (task) => task.name },
      { title: "Call", extra: true, cell: (task) => html`<code>${task.type}</code>` },
      { title: "Status", cell: (task) => html`<span class="status ${task.status === "running" ? "good" : "warning"}">${task.status}</span>` },
      time("Since", "since", true), failures, id]} />
    <${Stored} view=${view} id="reminders" title="Reminders" columns=${[
      { title: "Name", cell: (row) => html`${row.reminder}${row.schedule && html`<small>${row.schedule}</small>`}` },
      time("Due", "due"), { ...call, extra: true }, failures]} />
    <${Stored} view=${view} id="waiting" title="Waiting posts" note="that it has not handled yet"
      columns=${[call, time("Stored", "stored", true), time("Due", "due"), failures, id]} />
    <${Stored} view=${view} id="sent" title="Sent posts" note="that their receivers have not handled yet" columns=${[
      { title: "To", cell: (row) => html`<${ActorName} actor=${receiver(row)} />` },
      call, time("Stored", "stored", true), time("Due", "due", true), failures, id]} />
    ${view.rows.map(({ collection, latest }) => html`
      <${Stored} view=${view} id="rows-${collection}" title=${html`Rows of <code>${collection}</code>`} note="the latest" rows=${latest} columns=${[
        { title: "Id", cell: (row) => html`<code>${visible(typeof row.id === "string" ? row.id : JSON.stringify(row.id ?? ""))}</code>` },
        { title: "Value", wraps: true, cell: (row) => html`<${Value} of=${row} />` }]} />`)}
    ${view.rows.filter(({ locked }) => locked).map(({ collection }) => html`
      <p class="none">The rows of <code>${collection}</code> cannot be shown, because another session has locked their table.</p>`)}
    ${none.length > 0 && html`<p class="none">It has no ${new Intl.ListFormat("en", { type: "disjunction" }).format(none)}.</p>`}`;
}

// view: null until it has arrived. cluster: the summary of the snapshot, if there is one.
export function Key({ entity, view, cluster }) {
  const now = cluster?.time_ms || Date.now();
  return html`
    <section id="one-key" class="sections" aria-labelledby="key-title">
      <${Title} view=${view} entity=${entity} />
      ${view && html`
        <${Troubles} view=${view} entity=${entity} cluster=${cluster} />
        <${Facts} view=${view} cluster=${cluster} now=${now} />
        ${!view.values && html`
          <p class="hidden">
            <b>States, rows, messages and errors are hidden.</b> To see them here, set <code>http.token-file</code> on this node.${" "}
            <code>motet show ${visible(entity)}</code> prints them too.
          </p>`}
        <div class="pair reversed"><${State} view=${view} /><${Calls} view=${view} now=${now} /></div>
        ${view.durable !== false && !view.store_error && html`<${Lists} view=${view} now=${now} />`}`}
    </section>`;
}

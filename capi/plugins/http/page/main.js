// The console: asks its node for a snapshot of the cluster once a second, and draws it. At an address such as
// #/orders/4711, it also asks for that key, and draws its view instead.
import { render } from "./libraries/preact/preact.mjs";
import { clock, host } from "./format.js";
import { Key, readView } from "./key.js";
import { extended, summarize } from "./model.js";
import { html } from "./parts.js";
import { Busiest, Charts, Events, Groups, History, Keys, Lost, Nodes, Problems, Releases, Stores, Tasks } from "./views.js";

const INTERVAL_MS = 1000;
const TIMEOUT_MS = 5000;
const SECTIONS = ["Problems", "History", "Nodes", "Actors", "Keys", "Lost", "Events"];

let latest = { cluster: null, history: [], time: 0, shown: null }; // shown: {entity, view, error} of the last key
let paused = null; // what is shown instead of the latest
let failure = null; // {status, text, token} of the last request
let key = "";
let token = sessionStorage.getItem("token") ?? "";
let wake = () => {};

const openEntity = () => (location.hash.startsWith("#/") ? location.hash.slice(2) : "");

async function fetchText(path, key) {
  const response = await fetch(`console/${path}${key && `?key=${encodeURIComponent(key)}`}`, {
    headers: token ? { Authorization: `Bearer ${token}` } : {},
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  if (!response.ok) throw { status: response.status, text: await response.text() };
  return response.text();
}

async function fetchKey(entity) {
  try {
    return { entity, view: readView(await fetchText("show", entity)) };
  } catch (error) {
    if (error.status !== 400) throw error;
    return { entity, error: error.text };
  }
}

async function refresh() {
  const offered = token;
  try {
    const cluster = summarize(JSON.parse(await fetchText("snapshot", key)), latest.cluster);
    const shown = openEntity() ? await fetchKey(openEntity()) : null;
    latest = { cluster, history: extended(latest.history, cluster, Date.now() / 1000), time: Date.now(), shown };
    failure = null;
  } catch (error) {
    latest = { ...latest, history: extended(latest.history, null, Date.now() / 1000) };
    failure = { status: error.status, text: error.text ?? "The node does not answer.", token: offered };
  }
}

function findKey(wanted) {
  key = wanted;
  paused = null;
  wake();
}

function togglePause() {
  paused = paused ? null : latest;
  draw();
}

function signIn(event) {
  event.preventDefault();
  token = event.target.elements.token.value.trim();
  sessionStorage.setItem("token", token);
  wake();
}

const SignIn = () => html`
  <form class="card sign-in" onSubmit=${signIn}>
    <h2>This console needs a token</h2>
    <p>It is in the file that the setting <code>http.token-file</code> of the node names.</p>
    <input name="token" type="password" aria-label="Token" autocomplete="current-password" pattern="\\s*[!-~]+\\s*" required autofocus />
    <button>Open</button>
    <p class="danger" role="alert">${token && failure.token === token && "The node has refused this token."}</p>
  </form>`;

const Header = ({ cluster }) => html`
  <header class="top">
    <img src="console/icon.svg" alt="" />
    <h1><a href="#problems">${cluster?.system || "Motet"}</a></h1>
    ${cluster && html`
      <nav aria-label="Sections">${SECTIONS.map((name) => html`<a href="#${name.toLowerCase()}">${name}</a>`)}</nav>
      <span class="source">${cluster.self && `from ${host(cluster.self)}`}</span>
      <span class="status ${failure ? "danger" : paused ? "warning" : "good"}">${failure ? "offline" : paused ? "paused" : "live"}</span>
      <button id="pause" onClick=${togglePause}>${paused ? "Resume" : "Pause"}</button>`}
  </header>`;

const Cluster = ({ cluster, history }) => html`
  <div class="sections ${failure ? "old" : ""}">
    <${Problems} cluster=${cluster} />
    <${Charts} history=${history} />
    <${History} cluster=${cluster} />
    <${Nodes} cluster=${cluster} />
    <${Releases} cluster=${cluster} />
    <${Stores} cluster=${cluster} />
    <${Tasks} cluster=${cluster} />
    <${Groups} cluster=${cluster} history=${history} />
    <div class="pair"><${Busiest} cluster=${cluster} /><${Keys} cluster=${cluster} onKey=${findKey} /></div>
    <${Lost} cluster=${cluster} />
    <${Events} cluster=${cluster} />
  </div>`;

const OneKey = ({ entity, shown, cluster }) => html`
  <div class="sections ${failure ? "old" : ""}">
    <${Key} entity=${entity} view=${shown?.view} cluster=${cluster} />
    ${shown?.error && html`<p class="failure" role="alert">${shown.error}</p>`}
  </div>`;

function draw() {
  const { cluster, history, time, shown } = paused ?? latest;
  const entity = openEntity();
  const count = latest.cluster?.problems.length;
  document.title = `${failure ? "(offline) " : count ? `(${count}) ` : ""}${entity && `${entity} · `}${cluster ? `${cluster.system} · ` : ""}Motet`;
  render(html`
    <${Header} cluster=${cluster} />
    <main>
      ${failure?.status === 401 ? html`<${SignIn} />` : html`
        ${failure && html`<p class="failure" role="alert">${failure.text} ${cluster && `This is the cluster at ${clock(time)}.`}</p>`}
        ${entity ? html`<${OneKey} entity=${entity} shown=${shown?.entity === entity ? shown : null} cluster=${cluster} />`
          : cluster && html`<${Cluster} cluster=${cluster} history=${history} />`}`}
    </main>`, document.getElementById("console"));
}

addEventListener("keydown", (event) => {
  if (event.key === "/" && !event.ctrlKey && !event.metaKey && event.target.tagName !== "INPUT") {
    event.preventDefault();
    if (openEntity()) location.hash = "#keys";
    draw();
    document.getElementById("key")?.focus();
  }
});

// A section does not exist while a key is shown, so the browser cannot scroll to it by itself.
addEventListener("hashchange", ({ oldURL }) => {
  if (openEntity()) {
    paused = null;
    wake();
  }
  draw();
  if (openEntity()) scrollTo(0, 0);
  else if (oldURL.includes("#/")) document.getElementById(location.hash.slice(1))?.scrollIntoView();
});

draw();
for (;;) {
  const due = new Promise((resolve) => setTimeout((wake = resolve), INTERVAL_MS));
  await refresh();
  draw();
  await due;
}

// The console: asks its node for a snapshot of the cluster once a second, and draws it.
import { render } from "./libraries/preact/preact.mjs";
import { clock, host } from "./format.js";
import { extended, summarize } from "./model.js";
import { html } from "./parts.js";
import { Busiest, Charts, Events, Groups, Keys, Lost, Nodes, Problems, Stores } from "./views.js";

const INTERVAL_MS = 1000;
const TIMEOUT_MS = 5000;
const SECTIONS = ["Problems", "Nodes", "Actors", "Keys", "Lost", "Events"];

let latest = { cluster: null, history: [], time: 0 };
let paused = null; // what is shown instead of the latest
let failure = null; // {status, text, token} of the last request
let key = "";
let token = sessionStorage.getItem("token") ?? "";
let wake = () => {};

async function fetchSnapshot() {
  const response = await fetch(`console/snapshot${key && `?key=${encodeURIComponent(key)}`}`, {
    headers: token ? { Authorization: `Bearer ${token}` } : {},
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  if (!response.ok) throw { status: response.status, text: await response.text() };
  return response.json();
}

async function refresh() {
  const offered = token;
  try {
    const cluster = summarize(await fetchSnapshot(), latest.cluster);
    latest = { cluster, history: extended(latest.history, cluster, Date.now() / 1000), time: Date.now() };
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
    <h1>${cluster?.system || "Motet"}</h1>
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
    <${Nodes} cluster=${cluster} />
    <${Stores} cluster=${cluster} />
    <${Groups} cluster=${cluster} history=${history} />
    <div class="pair"><${Busiest} cluster=${cluster} /><${Keys} cluster=${cluster} onKey=${findKey} /></div>
    <${Lost} cluster=${cluster} />
    <${Events} cluster=${cluster} />
  </div>`;

function draw() {
  const { cluster, history, time } = paused ?? latest;
  const count = latest.cluster?.problems.length;
  document.title = `${failure ? "(offline) " : count ? `(${count}) ` : ""}${cluster ? `${cluster.system} · ` : ""}Motet`;
  render(html`
    <${Header} cluster=${cluster} />
    <main>
      ${failure?.status === 401 ? html`<${SignIn} />` : html`
        ${failure && html`<p class="failure" role="alert">${failure.text} ${cluster && `This is the cluster at ${clock(time)}.`}</p>`}
        ${cluster && html`<${Cluster} cluster=${cluster} history=${history} />`}`}
    </main>`, document.getElementById("console"));
}

addEventListener("keydown", (event) => {
  if (event.key === "/" && !event.ctrlKey && !event.metaKey && event.target.tagName !== "INPUT") {
    event.preventDefault();
    document.getElementById("key")?.focus();
  }
});

draw();
for (;;) {
  const due = new Promise((resolve) => setTimeout((wake = resolve), INTERVAL_MS));
  await refresh();
  draw();
  await due;
}

// The page shows the lobby, or with ?game=NAME one game. A player leaves a game by closing the connection.
const { command, watch, watchStatus, retryForever, startWithRetry, withConnectTimeout } = ClusterActors;
const gameId = new URLSearchParams(location.search).get("game");
const me = localStorage.getItem("player");
const $ = id => document.getElementById(id);
const hub = new signalR.HubConnectionBuilder().withUrl("quiz", withConnectTimeout()).withAutomaticReconnect(retryForever).build();
let shownRound;

/** Creates an element. Strings become text, never markup. */
function element(tag, properties, ...children) {
  const created = Object.assign(document.createElement(tag), properties);
  created.append(...children);
  return created;
}

function notify(text) {
  $("notice").textContent = text ?? "";
  $("notice").hidden = !text;
}

const showError = error => notify(error.message);
const scoreRow = (player, points, note = "") =>
  element("li", { className: player === me ? "mine" : "" }, element("span", {}, player), element("small", {}, note), element("b", {}, points));

async function showLobby() {
  const games = await hub.invoke("Lobby");
  $("games").replaceChildren(...games.map(({ id, state }) => element("li", {}, element("a", { href: `?${new URLSearchParams({ game: id })}` },
    element("span", {}, id, element("small", {}, state.players.join(", "))),
    element("b", {}, state.round === 0 ? "Join" : state.question ? `Question ${state.round}` : "Finished")))));
  $("lobby").hidden = false;
}

function showGame({ round, question, players, answered, points }) {
  const scores = new Map([...players.map(player => [player, 0]), ...Object.entries(points)]);
  const ranking = [...scores].sort(([, one], [, other]) => other - one);
  const winners = ranking.filter(([, score]) => score === ranking[0][1]).map(([player]) => player);
  $("players").replaceChildren(...ranking.map(([player, score]) =>
    scoreRow(player, score, !players.includes(player) ? "left" : answered.includes(player) ? "answered" : "")));
  $("round").textContent = question ? `${gameId} · Question ${round}` : gameId;
  $("title").textContent = question?.text ?? (round === 0 ? "Waiting for players" : winners.length > 1 ? "It is a draw!" : `${winners[0]} wins!`);
  $("start").hidden = round > 0;
  $("game").hidden = false;
  if (round !== shownRound) {
    shownRound = round;
    notify();
    $("clock").replaceChildren(...question ? [element("i", {})] : []);
    $("choices").replaceChildren(...(question?.choices ?? []).map(choice => element("button", { onclick: event => guess(event.target, round, choice) }, choice)));
  }

  for (const button of $("choices").children) button.disabled = answered.includes(me);
}

async function guess(button, round, choice) {
  try {
    const won = await command(hub, "Guess", [gameId, round, choice]);
    button.className = won > 0 ? "right" : "wrong";
    button.append(element("small", {}, won > 0 ? `✓ +${won}` : "✗ wrong"));
    notify();
  } catch (error) {
    showError(error);
  }
}

function showStatus(status, error) {
  if (error?.statusCode) return showLogin();
  notify({ reconnecting: "Connecting …", refused: error?.message }[status]);
  if (status !== "live") return;
  $("me").textContent = me;
  $("login").hidden = true;
  refreshLobby();
}

function refreshLobby() {
  if (!gameId && hub.state === "Connected") showLobby().catch(showError);
}

function showLogin() {
  for (const view of document.querySelectorAll("main")) view.hidden = view.id !== "login";
  notify();
}

$("sign-in").onsubmit = async event => {
  event.preventDefault();
  const name = event.target.player.value.trim();
  const response = await fetch(`login?${new URLSearchParams({ name })}`, { method: "POST" }).catch(() => undefined);
  if (!response?.ok) return notify("You could not be signed in. Try again.");
  localStorage.setItem("player", name);
  location.reload();
};
$("start").onclick = () => hub.invoke("Start", gameId).catch(showError);
if (me) watchStatus(hub, showStatus);
if (gameId) watch(hub, "Play", [gameId], showGame);
else watch(hub, "Leaderboard", [], best => $("best").replaceChildren(...best.map(score => scoreRow(score.key, score.value))));
setInterval(refreshLobby, 2000);

// A browser may keep the page and its connection for the back button.
addEventListener("pagehide", () => hub.stop());
addEventListener("pageshow", () => me ? startWithRetry(hub).catch(showLogin) : showLogin());

// The page shows the lobby, or with ?game=NAME one game. A player leaves a game by closing the connection.
const { command, watch, watchStatus, retryForever, startWithRetry, withConnectTimeout } = ClusterActors;
const gameId = new URLSearchParams(location.search).get("game");
const signedIn = () => decodeURIComponent(document.cookie.match(/(?:^|; )quiz-player=([^;]*)/)?.[1] ?? "");
const me = signedIn();
const $ = id => document.getElementById(id);
const hub = new signalR.HubConnectionBuilder().withUrl("quiz", withConnectTimeout()).withAutomaticReconnect(retryForever).build();
let game, pendingGuess, clockOffset = 0;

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
  $("games").replaceChildren(...games.map(({ id, round, isRunning, players }) => element("li", {}, element("a",
    { href: `?${new URLSearchParams({ game: id })}` },
    element("span", {}, id, element("small", {}, players.join(", "))),
    element("b", {}, round === 0 ? "Join" : isRunning ? `Question ${round}` : "Finished")))));
  $("lobby").hidden = false;
}

function showGame(view) {
  const { round, question, players, answered, points, lastAnswer, wasInterrupted } = view;
  const previous = game;
  game = view;
  const scores = new Map([...players.map(player => [player, 0]), ...Object.entries(points)]);
  const ranking = [...scores].sort(([, one], [, other]) => other - one);
  const winners = ranking.filter(([, score]) => score === ranking[0][1]).map(([player]) => player);
  $("players").replaceChildren(...ranking.map(([player, score]) =>
    scoreRow(player, score, !players.includes(player) ? "left" : answered.includes(player) ? "answered" : "")));
  $("round").textContent = question ? `${gameId} · Question ${round}` : gameId;
  $("title").textContent = question?.text ?? (round === 0 ? "Waiting for players" : winners.length !== 1 ? "It is a draw!" : `${winners[0]} wins!`);
  $("start").hidden = round > 0;
  $("game").hidden = false;
  $("remark").textContent = wasInterrupted ? "The game was interrupted, so this question has its full time again."
    : round > 1 && scores.has(me) && !(lastAnswer?.round >= round - 1) ? `Question ${round - 1} closed without your answer.` : "";
  if (round !== previous?.round) {
    notify();
    $("choices").replaceChildren(...(question?.choices ?? []).map(choice => element("button", { value: choice, onclick: () => guess(round, choice) },
      choice, element("small"))));
  }

  showChoices();
  showClock();
}

function showChoices() {
  const own = [game.lastAnswer, pendingGuess].find(answer => answer?.round === game.round);
  for (const button of $("choices").children) {
    const result = button.value !== own?.choice ? "" : own === pendingGuess ? "sending" : own.won > 0 ? "right" : "wrong";
    button.disabled = Boolean(own);
    button.className = result;
    button.lastChild.textContent = { sending: "sending …", right: `✓ +${own?.won}`, wrong: "✗ wrong" }[result] ?? "";
  }
}

function showClock() {
  $("clock").hidden = !game?.question;
  if (game?.question) $("clock").value = (Date.parse(game.closesAt) - Date.now() - clockOffset) / 1000;
}

// The result comes with the view, so a reload shows it too.
async function guess(round, choice) {
  const mine = pendingGuess = { round, choice };
  showChoices();
  try {
    await command(hub, "Guess", [gameId, round, choice]);
  } catch (error) {
    if (pendingGuess === mine) pendingGuess = undefined;
    showChoices();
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

  // The clock uses the server's time, because a phone's can be wrong.
  if (gameId) hub.invoke("Now").then(now => { clockOffset = Date.parse(now) - Date.now(); }, console.error);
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
  clearInterval(loginTimer);
  document.cookie = `quiz-player=${encodeURIComponent(name)}`;
  location.reload();
};
$("create").onsubmit = async event => {
  event.preventDefault();
  const name = event.target.game.value;
  notify();
  try {
    if (await hub.invoke("IsFree", name)) event.target.submit();
    else notify(`There is already a game named ${name}. Choose another name.`);
  } catch (error) {
    showError(error);
  }
};
$("start").onclick = async () => {
  $("start").disabled = true;
  await command(hub, "Start", [gameId]).catch(showError);
  $("start").disabled = false;
};

// All tabs share the login, but a connection keeps the user who opened it. So the page starts again when another tab signs in.
const loginTimer = setInterval(() => {
  if (signedIn() === me) return;
  clearInterval(loginTimer);
  hub.stop();
  location.reload();
}, 250);

// A reply can arrive between the two clicks of a double click, so it is not enough to disable a button while it waits.
addEventListener("click", event => {
  if (event.detail < 2 || !event.target.closest("button")) return;
  event.preventDefault();
  event.stopPropagation();
}, { capture: true });

if (me) watchStatus(hub, showStatus);
if (gameId) watch(hub, "Play", [gameId], showGame);
else watch(hub, "Leaderboard", [], best => $("best").replaceChildren(...best.map(score => scoreRow(score.key, score.value))));
setInterval(refreshLobby, 2000);
setInterval(showClock, 100);

// A browser may keep the page and its connection for the back button.
addEventListener("pagehide", () => hub.stop());
addEventListener("pageshow", () => me ? startWithRetry(hub).catch(showLogin) : showLogin());

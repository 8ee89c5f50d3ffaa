import { HubConnectionBuilder } from "@microsoft/signalr";
import { retryForever, roomsOf, startWithRetry, withConnectTimeout } from "clusteractors";
import { StrictMode, useMemo, useState } from "react";
import { createRoot } from "react-dom/client";
import { useHistory, useStatus, useView } from "./hooks.js";

// The connection lives outside React, so that all components share it.
const hub = new HubConnectionBuilder()
  .withUrl("/hubs/shop", withConnectTimeout()).withAutomaticReconnect(retryForever).build();
startWithRetry(hub).catch(console.error);

function Product({ id }) {
  const { status, error } = useStatus(hub);
  const product = useMemo(() => roomsOf(hub).get("product", id), [id]);
  const stock = useView(product);
  const sales = useHistory(product);
  const [problem, setProblem] = useState("");
  const [isBuying, setIsBuying] = useState(false);

  async function buy(click) {
    // The reply can arrive between the two clicks of a double click, and the second one would then be a new order.
    if (click.detail > 1) return;
    setIsBuying(true);
    await product.call("Buy").then(left => setProblem(left === null ? "Sold out." : ""), failure => setProblem(failure.message));
    setIsBuying(false);
  }

  if (error?.statusCode === 401) return <a href="/Login?returnUrl=/react/index.html">Sign in</a>;
  return (
    <main>
      <p>In stock: <b id="stock">{stock}</b> (<span id="state">{status}</span>)</p>
      <button disabled={isBuying || status !== "live" || stock === 0} onClick={buy}>Buy one</button>
      <p role="alert">{problem}</p>
      <ul>{sales.map(({ number, value }) => <li key={number}>{value.customer} bought one</li>)}</ul>
    </main>
  );
}

createRoot(document.getElementById("root")).render(<StrictMode><Product id="teapot" /></StrictMode>);

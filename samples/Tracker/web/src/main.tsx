import { StrictMode } from "react";
import { createRoot } from "react-dom/client";
import { App } from "./App.tsx";
import "./style.css";

// The first click of a double click can put another button under the pointer, such as the next member's "Remove".
addEventListener("click", event => {
  if (event.detail < 2 || !(event.target as Element).closest("a, button")) return;
  event.preventDefault();
  event.stopPropagation();
}, { capture: true });

createRoot(document.getElementById("root")!).render(<StrictMode><App /></StrictMode>);

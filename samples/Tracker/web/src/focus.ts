// Any member can move or delete the element that has the keyboard's focus. This passes the focus on.

/** Returns a function that focuses the same element again, or else its successor with the same id, or else a neighbour. */
export function rememberFocus() {
  const focused = document.activeElement!;
  const row = focused.closest("li");
  const neighbours = [row?.nextElementSibling, row?.previousElementSibling, focused.closest("form"), focused.closest("dialog")];
  return () => {
    const neighbour = neighbours.find(element => element?.isConnected)?.querySelector("a, textarea, button");
    const next = focused.isConnected ? focused : document.getElementById(focused.id) ?? neighbour ?? document.querySelector("main");
    (next as HTMLElement | null)?.focus({ preventScroll: true });
  };
}

let last: { element: Node; restore(): void } | undefined;

addEventListener("focusin", event => last = { element: event.target as Node, restore: rememberFocus() });

new MutationObserver(() => {
  if (last && !last.element.isConnected && document.activeElement === document.body) last.restore();
}).observe(document.body, { childList: true, subtree: true });

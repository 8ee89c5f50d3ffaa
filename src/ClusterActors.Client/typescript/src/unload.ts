// Lets the browser ask before it leaves a page with unsaved calls. The listener exists only meanwhile, because it can keep a page out of the cache.

let holds = 0;

const ask = (event: Event): void => event.preventDefault();

/** Returns a function that ends this hold. Call it once. */
export function holdUnload(): () => void {
  if (holds++ === 0) globalThis.addEventListener?.("beforeunload", ask);
  return () => {
    if (--holds === 0) globalThis.removeEventListener?.("beforeunload", ask);
  };
}

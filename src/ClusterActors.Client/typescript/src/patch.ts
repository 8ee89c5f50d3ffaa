// Applies a JSON Patch (RFC 6902) with the extra operations "append" and "splice". Views are frozen, and share the parts that have not changed.

type Operation =
  | { op: "add"; path: string; value: unknown; before?: string }
  | { op: "replace"; path: string; value: unknown }
  | { op: "append"; path: string; value: string }
  | { op: "splice"; path: string; value: string; at: number; remove: number }
  | { op: "remove"; path: string };

/** An object or an array. */
type Parent = Record<string, unknown>;

const isParent = (node: unknown): node is Parent => typeof node === "object" && node !== null;

const isIndex = (key: string): boolean => /^(0|[1-9]\d*)$/.test(key);

const mismatch = ({ op, path }: Operation): Error => new Error(`The operation "${op}" at "${path}" does not fit the view.`);

export function applyPatch(view: unknown, patch: unknown): unknown {
  if (!Array.isArray(patch)) throw new Error("An item is not a patch. The hub method must return the result of WatchChangesAsync.");
  const root = { "": view };
  for (const operation of patch as Operation[]) {
    // The first key of a JSON Pointer is empty.
    const keys = operation.path.split("/").map(key => key.replaceAll("~1", "/").replaceAll("~0", "~"));
    const last = keys.pop()!;
    let parent: Parent = root;
    for (const key of keys) {
      const child = read(parent, key, operation);
      if (!isParent(child)) throw mismatch(operation);
      parent = write(parent, key, thaw(child));
    }
    applyOperation(parent, last, operation);
  }
  return freeze(root[""]);
}

function applyOperation(parent: Parent, key: string, operation: Operation): void {
  if (operation.op === "add") {
    if (!Array.isArray(parent)) addMember(parent, key, operation);
    else if (key === "-") parent.push(operation.value);
    else if (isIndex(key) && Number(key) <= parent.length) parent.splice(Number(key), 0, operation.value);
    else throw mismatch(operation);
    return;
  }

  const old = read(parent, key, operation);
  if (operation.op === "replace") write(parent, key, operation.value);
  else if (operation.op === "append" && typeof old === "string") write(parent, key, old + operation.value);
  else if (operation.op === "splice" && typeof old === "string" && operation.at + operation.remove <= old.length)
    write(parent, key, old.slice(0, operation.at) + operation.value + old.slice(operation.at + operation.remove));
  else if (operation.op === "remove" && Array.isArray(parent)) parent.splice(Number(key), 1);
  else if (operation.op === "remove") delete parent[key];
  else throw mismatch(operation);
}

/** The member goes before the one that "before" names, so that a patched view has the order of a snapshot. */
function addMember(parent: Parent, key: string, operation: Operation & { op: "add" }): void {
  const keys = operation.before === undefined ? [] : Object.keys(parent);
  const place = operation.before === undefined ? 0 : keys.indexOf(operation.before);
  if (place < 0) throw mismatch(operation);
  write(parent, key, operation.value);
  for (const later of keys.slice(place)) {
    const value = parent[later];
    delete parent[later];
    write(parent, later, value);
  }
}

/** Only own members are read and written, so that a name such as __proto__ is data. */
function read(parent: Parent, key: string, operation: Operation): unknown {
  if (!Object.hasOwn(parent, key) || (Array.isArray(parent) && !isIndex(key))) throw mismatch(operation);
  return parent[key];
}

function write<T>(parent: Parent, key: string, value: T): T {
  Object.defineProperty(parent, key, { value, enumerable: true, writable: true, configurable: true });
  return value;
}

function thaw(node: Parent): Parent {
  if (!Object.isFrozen(node)) return node;
  return Array.isArray(node) ? [...node] as unknown as Parent : { ...node };
}

function freeze(node: unknown): unknown {
  if (isParent(node) && !Object.isFrozen(node)) Object.values(Object.freeze(node)).forEach(freeze);
  return node;
}

/** Freezes what an optimistic function has returned. It copies the new parts, because they can be objects that the page still changes. */
export function frozenCopy(node: unknown): unknown {
  if (!isParent(node) || Object.isFrozen(node)) return node;
  if (Array.isArray(node)) return Object.freeze(node.map(frozenCopy));
  if (node.constructor !== Object) return node;
  return Object.freeze(Object.fromEntries(Object.entries(node).map(([name, member]) => [name, frozenCopy(member)])));
}

// Checks and copies the arguments of a command.

// The server closes the connection at a message with over 64 levels, and two of them enclose the arguments.
const maxDepth = 62;

/** Throws at a value that JSON would turn into null or into an empty object, which the server could not tell from an intended one. */
export function checkInputs(args: readonly unknown[]): void {
  args.forEach((argument, index) => checkValue(argument, typeof argument === "object" ? "$" : `Argument ${index + 1}`, 0));
}

function checkValue(given: unknown, path: string, depth: number): void {
  const convertible = given as { toJSON?(): unknown; valueOf?(): unknown } | undefined;
  const value = typeof convertible?.toJSON === "function" ? convertible.toJSON() : given;
  if (typeof value === "number" && !Number.isFinite(value)) throw new TypeError(`${path} is ${value}. Pass a finite number, or null.`);
  if (value === null && Number.isNaN(convertible?.valueOf?.())) throw new TypeError(`${path} is an invalid date. Pass a valid one, or null.`);
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return;
  if (value instanceof Number || value instanceof String || value instanceof Boolean) return checkValue(value.valueOf(), path, depth);
  if (isEmptiedByJson(value)) throw new TypeError(`${path} is ${kindOf(value)}, which JSON turns into {}. ${adviceFor(value)}`);
  if (depth === maxDepth) throw new TypeError(`It has over ${maxDepth} levels, or contains itself.`);
  for (const [key, member] of Object.entries(value)) checkValue(member, Array.isArray(value) ? `${path}[${key}]` : `${path}.${key}`, depth + 1);
}

/** JSON has only the members that an object lists as its own. An object without any is really empty, unless it has another way to hold data. */
function isEmptiedByJson(value: object): boolean {
  if (value instanceof Map || value instanceof Set) return true;
  if (Array.isArray(value) || Object.keys(value).length > 0) return false;
  return tagOf(value) !== "Object" || Symbol.iterator in value || Symbol.asyncIterator in value || hasHiddenMembers(value);
}

/** Looks for getters and inherited data. The last prototype is that of all objects. */
function hasHiddenMembers(value: object): boolean {
  for (let holder = value; Object.getPrototypeOf(holder); holder = Object.getPrototypeOf(holder)) {
    const members = Object.values(Object.getOwnPropertyDescriptors(holder));
    if (holder !== value && members.some(member => member.get || typeof member.value !== "function")) return true;
  }
  return false;
}

const tagOf = (value: object): string => Object.prototype.toString.call(value).slice("[object ".length, -1);

function kindOf(value: object): string {
  const name = tagOf(value) === "Object" ? value.constructor?.name || "Object" : tagOf(value);
  return `${/^[AEIO]/.test(name) ? "an" : "a"} ${name}`;
}

function adviceFor(value: object): string {
  if (["Map", "FormData", "URLSearchParams", "Headers"].includes(tagOf(value))) return "Convert it with Object.fromEntries.";
  if (Symbol.iterator in value) return "Convert it with Array.from.";
  return tagOf(value) === "Promise" ? "Await it." : "Pass a plain object or a text with its data.";
}

/** SignalR closes a connection at a message that is too large. A character has at most three bytes. */
export function isLargerThan(maxBytes: number, args: readonly unknown[]): boolean {
  try {
    const json = JSON.stringify(args);
    return 3 * json.length > maxBytes && new TextEncoder().encode(json).length > maxBytes;
  } catch {
    // The attempt reports that.
    return false;
  }
}

/** Copies arrays and plain objects. Instances of classes stay as they are, because they may have their own way to be serialized. */
export function snapshotOf(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(snapshotOf);
  if (value?.constructor !== Object) return value;
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, snapshotOf(member)]));
}

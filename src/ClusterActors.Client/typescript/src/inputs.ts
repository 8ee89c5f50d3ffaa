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
  if (value instanceof Map) throw new TypeError(`${path} is a Map. Convert it with Object.fromEntries.`);
  if (value instanceof Set) throw new TypeError(`${path} is a Set. Convert it with Array.from.`);
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return;
  if (depth === maxDepth) throw new TypeError(`It has over ${maxDepth} levels, or contains itself.`);
  for (const [key, member] of Object.entries(value)) checkValue(member, Array.isArray(value) ? `${path}[${key}]` : `${path}.${key}`, depth + 1);
}

/** Copies arrays and plain objects. Instances of classes stay as they are, because they may have their own way to be serialized. */
export function snapshotOf(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(snapshotOf);
  if (value?.constructor !== Object) return value;
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, snapshotOf(member)]));
}

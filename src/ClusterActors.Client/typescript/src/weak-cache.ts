/** Returns the same object for the same key. An object that nothing uses any more is collected, where the runtime allows that. */
export function createWeakCache<T extends object>(): (key: string, create: () => T) => T {
  const objects = new Map<string, { deref(): T | undefined }>();
  const registry = globalThis.FinalizationRegistry && new FinalizationRegistry<string>(key => objects.get(key)?.deref() || objects.delete(key));
  return (key, create) => {
    const known = objects.get(key)?.deref();
    if (known) return known;
    const created = create();
    objects.set(key, registry ? new WeakRef(created) : { deref: () => created });
    registry?.register(created, key);
    return created;
  };
}

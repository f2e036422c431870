/** Interprets caught values, which may come from another realm or from another copy of a library. */

const errorTags: ReadonlySet<string> = new Set(['[object Error]', '[object DOMException]']);

/** Jest runs tests in a realm of their own, where the errors of Node's built-in modules are not instances of `Error`. */
export function isErrorObject(value: unknown): value is Error {
  return value instanceof Error || errorTags.has(Object.prototype.toString.call(value));
}

/** JavaScript can throw any value, so a value that is not an Error is converted to a string. */
export function errorMessageOf(error: unknown): string {
  return isErrorObject(error) ? error.message : String(error);
}

export function asError(thrown: unknown): Error {
  return isErrorObject(thrown) ? thrown : new Error(String(thrown));
}

/**
 * Makes `instanceof` accept the errors of this class from every copy of the code, as when an application has bundled the library
 * twice.
 */
export function shareAcrossCopies(errorClass: { readonly prototype: Error }, name: string): void {
  const mark = Symbol.for(`jackdaw.${name}`);
  Object.defineProperty(errorClass.prototype, mark, { value: true });
  Object.defineProperty(errorClass, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      // A subclass inherits this method, but must match only its own instances.
      if (this !== errorClass) return Function.prototype[Symbol.hasInstance].call(this, value);
      try {
        return isErrorObject(value) && mark in value;
      } catch {
        // An error's properties can be getters that throw.
        return false;
      }
    },
  });
}

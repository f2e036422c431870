/**
 * Rejects a schema whose references lead to versions that encode the same thing differently. Clients disagree on which version
 * applies, and a record does not say which one its writer chose.
 */
import type { ReferencedVersion } from '../format.ts';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import { shortened } from '../shortened.ts';

export interface Definition {
  /** Identifies the definition across versions and in the error message, such as "the type Currency". */
  readonly label: string;
  readonly encoding: string;
}

/** Throws an {@link InvalidSchemaError} if two definitions have the same label and different encodings. */
export function expectSameEncodings(
  versions: readonly ReferencedVersion[],
  definitionsIn: (version: ReferencedVersion) => Iterable<Definition>,
): void {
  const firstByLabel = new Map<string, { readonly encoding: string; readonly source: ReferencedVersion }>();
  for (const source of versions) {
    for (const { label, encoding } of definitionsIn(source)) {
      const first = firstByLabel.get(label);
      if (first === undefined) firstByLabel.set(label, { encoding, source });
      else if (first.encoding !== encoding) {
        throw new InvalidSchemaError(
          `${shortened(label, 200)} is encoded differently in ${nameOf(first.source)} and ${nameOf(source)}, and the ` +
            'references lead to both; register a schema whose references all lead to one version, or use a Kafka client',
        );
      }
    }
  }
}

function nameOf({ subject, version }: ReferencedVersion): string {
  return `version ${version} of subject ${shortened(subject, 200)}`;
}

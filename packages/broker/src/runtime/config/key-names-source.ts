/** Generates the source of packages/metadata/src/config/broker-key-names.ts from the config key tables. */

import { brokerConfigKeys, type ConfigType } from '@jackdaw/metadata';

const header = `/**
 * The names of all broker configs, by value type, so that the compiler rejects a misspelled key or the wrong accessor.
 *
 * Generated from the key tables by \`node packages/broker/dist/src/runtime/config/docs-main.js\`. Do not edit.
 */

export type BrokerKey = NumberKey | BooleanKey | StringKey | ListKey;
`;

const unionByType: Readonly<Record<ConfigType, string>> = {
  int: 'NumberKey',
  short: 'NumberKey',
  long: 'NumberKey',
  double: 'NumberKey',
  boolean: 'BooleanKey',
  string: 'StringKey',
  password: 'StringKey',
  class: 'StringKey',
  list: 'ListKey',
};

export function brokerKeyNamesSource(): string {
  const unions = [...new Set(Object.values(unionByType))].map((union) => {
    const keys = [...brokerConfigKeys.values()].filter(({ type }) => unionByType[type] === union);
    return `export type ${union} =${keys.map(({ name }) => `\n  | '${name}'`).join('')};\n`;
  });
  return [header, ...unions].join('\n');
}

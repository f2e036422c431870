/**
 * Reads Java system properties from variables such as `KAFKA_OPTS`, and expands `${name}` in JAAS files. Existing Kafka
 * deployments rely on both.
 */
import type { Resolved } from './resolved.ts';

type Env = Readonly<Record<string, string | undefined>>;

/** The variables that can set system properties. Later ones take precedence, as in Java. */
const variables = [
  'JAVA_TOOL_OPTIONS',
  'JDK_JAVA_OPTIONS',
  'KAFKA_HEAP_OPTS',
  'KAFKA_JVM_PERFORMANCE_OPTS',
  'KAFKA_GC_LOG_OPTS',
  'KAFKA_JMX_OPTS',
  'KAFKA_LOG4J_OPTS',
  'KAFKA_OPTS',
];

const option = /(?:^|\s)-D([^\s=]+)(?:=("[^"]*"|'[^']*'|\S*))?(?=\s|$)/g;

export function javaProperties(env: Env): Map<string, string> {
  const options = variables.flatMap((variable) => [...(env[variable] ?? '').matchAll(option)]);
  return new Map(options.map(([, name = '', value = '']) => [name, value.replace(/^(["'])(.*)\1$/s, '$2')]));
}

/** Matches `${name}`. It also matches `${{…}}`, which is left unexpanded. */
const reference = /\$\{\{[^]*?\}\}|\$\{([^}]*)\}/g;

/**
 * Expands system properties in a JAAS option, like Java's `PropertyExpander`. References that contain a colon are passed to
 * `resolve`. Errors omit the property name, because it may be part of a password.
 */
export function expandJavaProperties(text: string, env: Env, resolve: (text: string) => Resolved): Resolved {
  const properties = javaProperties(env);
  let error: string | null = null;
  const value = text.replaceAll(reference, (whole: string, name?: string) => {
    if (name === undefined) return whole;
    if (name === '/') return '/';
    const property = properties.get(name);
    if (property !== undefined) return property;
    const other = name.includes(':') ? resolve(whole) : undefined;
    if (other?.ok === true && !other.isSame) return other.value;
    error ??=
      other?.ok === false
        ? other.error
        : 'it refers to a Java system property that is not set; add -DNAME=… to KAFKA_OPTS, or use ${env:NAME}';
    return '';
  });
  return error === null ? { ok: true, value, isSame: value === text } : { ok: false, error };
}

/** Logins and what a user may do. */

export interface Session {
  readonly isLoginRequired: boolean;
  /** True if this user needs no login on other brokers' consoles. */
  readonly isKnownEverywhere: boolean;
  /** For example `User:anna`. Null before login, and `User:ANONYMOUS` if the cluster has no authentication. */
  readonly principal: string | null;
  /** The groups in the user's access token. */
  readonly groups: readonly string[];
  /** True if the user authenticated with the identity provider, and so has no password in the cluster. */
  readonly hasToken: boolean;
  /** True if the console offers single sign-on. */
  readonly hasSingleSignOn: boolean;
  readonly clusterId: string;
  /** The broker that serves this console. */
  readonly nodeId: number;
  readonly version: string;
  /** True if the console is configured to reject all changes. */
  readonly isReadOnly: boolean;
  /** How the CLI is invoked in this installation, such as `npx jackdaw`. */
  readonly command: string;
  /** The options that make a command such as `dev kill 2` target this cluster. Null unless `jackdaw dev up` started it. */
  readonly devOptions: string | null;
  /** True if this broker serves a schema registry. */
  readonly hasSchemas: boolean;
  /**
   * The user's cluster-level permissions, which pages use to hide actions. Topic and group permissions are returned with those
   * resources.
   */
  readonly rights: {
    readonly describeCluster: boolean;
    readonly alterCluster: boolean;
    /** True if the user may create at least one topic, for example under a prefix. */
    readonly createTopics: boolean;
    readonly describeConfigs: boolean;
    readonly alterConfigs: boolean;
  };
}

export interface Login {
  readonly user: string;
  readonly password: string;
}

/** Where the browser continues a single sign-on. */
export interface SignOnRedirect {
  readonly url: string;
}

/**
 * Why a single sign-on failed: the browser has no such login in progress, the provider is unreachable, the provider denied the
 * request, or the broker rejected the provider's token.
 */
export type SignOnError = 'expired' | 'unreachable' | 'denied' | 'rejected';

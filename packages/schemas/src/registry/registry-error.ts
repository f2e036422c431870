/**
 * Registry errors, with the codes and messages of Confluent's REST API, because clients match on the codes and sometimes the
 * messages. The first three digits of a code are the HTTP status.
 */

export class RegistryError extends Error {
  override readonly name = 'RegistryError';
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

export const errorCodes = {
  subjectNotFound: 40401,
  versionNotFound: 40402,
  schemaNotFound: 40403,
  subjectSoftDeleted: 40404,
  subjectNotSoftDeleted: 40405,
  versionSoftDeleted: 40406,
  versionNotSoftDeleted: 40407,
  noCompatibility: 40408,
  noMode: 40409,
  associationNotFound: 40410,
  incompatible: 40901,
  invalidSchema: 42201,
  invalidVersion: 42202,
  invalidCompatibility: 42203,
  invalidMode: 42204,
  notPermitted: 42205,
  referenceExists: 42206,
  invalidSubject: 42208,
  schemaTooLarge: 42209,
  invalidRuleSet: 42210,
  contextNotEmpty: 42211,
  store: 50001,
  timeout: 50002,
  forwarding: 50003,
  unknownLeader: 50004,
} as const;

const deletePermanently = 'Set permanent=true to delete permanently';
const notDeletedFirst = 'was not deleted first before being permanently deleted';

/** Factories for the errors that several operations share. */
export const registryErrors = {
  subjectNotFound: (subject: string) => new RegistryError(errorCodes.subjectNotFound, `Subject '${subject}' not found.`),
  versionNotFound: (version: number) => new RegistryError(errorCodes.versionNotFound, `Version ${version} not found.`),
  schemaNotFound: (id?: number | string) =>
    new RegistryError(errorCodes.schemaNotFound, id === undefined ? 'Schema not found' : `Schema ${id} not found`),
  subjectSoftDeleted: (subject: string) =>
    new RegistryError(errorCodes.subjectSoftDeleted, `Subject '${subject}' was soft deleted.${deletePermanently}`),
  subjectNotSoftDeleted: (subject: string) =>
    new RegistryError(errorCodes.subjectNotSoftDeleted, `Subject '${subject}' ${notDeletedFirst}`),
  versionSoftDeleted: (subject: string, version: number) =>
    new RegistryError(
      errorCodes.versionSoftDeleted,
      `Subject '${subject}' Version ${version} was soft deleted.${deletePermanently}`,
    ),
  versionNotSoftDeleted: (subject: string, version: number) =>
    new RegistryError(errorCodes.versionNotSoftDeleted, `Subject '${subject}' Version ${version} ${notDeletedFirst}`),
  invalidSchema: (message: string) => new RegistryError(errorCodes.invalidSchema, message),
  invalidVersion: (version: string) =>
    new RegistryError(
      errorCodes.invalidVersion,
      `The specified version '${version}' is not a valid version id. ` +
        'Allowed values are between [1, 2^31-1] and the string "latest"',
    ),
  invalidSubject: (subject: string) =>
    new RegistryError(errorCodes.invalidSubject, `The specified subject '${subject}' is not a valid.`),
  notPermitted: (message: string) => new RegistryError(errorCodes.notPermitted, message),
  referenceExists: (subject: string, version: number) =>
    new RegistryError(
      errorCodes.referenceExists,
      `One or more references exist to the schema {magic=1,keytype=SCHEMA,subject=${subject},version=${version}}. ` +
        'Delete the schemas that refer to it first. referencedby?deleted=true lists only those that you may read; ' +
        'a user with READ on _schemas sees all of them.',
    ),
};

/** The reasons why a quorum cannot be recovered or rejoined. Nothing has been changed when one is thrown. */

export type RecoveryErrorCode =
  | 'NO_METADATA'
  | 'OTHER_CLUSTER'
  | 'NOT_A_CONTROLLER'
  | 'ONLY_VOTER'
  | 'ALREADY_RECOVERED'
  | 'QUORUM_AVAILABLE'
  | 'NODES_RUNNING';

export class RecoveryError extends Error {
  override readonly name = 'RecoveryError';
  readonly code: RecoveryErrorCode;
  readonly remedy: string;

  constructor(code: RecoveryErrorCode, problem: string, remedy: string) {
    super(problem);
    this.code = code;
    this.remedy = remedy;
  }
}

/** The reasons why a backup cannot be read or restored, other than a failing store or disk. */

export type BackupErrorCode =
  | 'NO_BACKUP'
  | 'SEVERAL_BACKUPS'
  | 'NO_RESTORE_POINT'
  | 'WRONG_KEY'
  | 'BACKUP_DAMAGED'
  | 'NEWER_BACKUP'
  | 'RESTORE_LAYOUT'
  | 'RESTORE_UNPROTECTED'
  | 'DIRECTORY_NOT_EMPTY'
  | 'NO_SPACE'
  | 'RESTORE_INCOMPLETE';

export class BackupError extends Error {
  override readonly name = 'BackupError';
  readonly code: BackupErrorCode;
  readonly remedy: string;

  constructor(code: BackupErrorCode, problem: string, remedy: string) {
    super(problem);
    this.code = code;
    this.remedy = remedy;
  }
}

export function backupDamaged(problem: string): BackupError {
  return new BackupError('BACKUP_DAMAGED', problem, 'use another restore point; `jackdaw backup verify` checks one');
}

export function isBackupError(error: unknown, ...codes: BackupErrorCode[]): error is BackupError {
  return error instanceof BackupError && codes.includes(error.code);
}

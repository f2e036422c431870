/**
 * Records the outcome of one program's payments, as seen in its topics and at its bank. Checks the manual's guarantees: no
 * retry is early, lost or duplicated. All processes share one machine's clock.
 */

/** A committed record that the verifying consumer has read. */
export interface Seen {
  readonly payment: number;
  /** The value of the `retry-attempt` header, or 0 if there is none. */
  readonly attempt: number;
  readonly writtenMs: number;
  readonly readMs: number;
}

export interface Ledger {
  readonly delaysMs: readonly number[];
  /** The number of payments sent. They are numbered from 0. */
  sent: number;
  readonly payments: Seen[];
  readonly retries: Seen[];
  readonly deadLetters: Seen[];
  /** The payment number of every successful bank transaction, including duplicates. */
  readonly paid: number[];
  /** The number of program restarts. Each may repeat the payment that was in progress. */
  restarts: number;
}

/** A failed payment that the retry topic has redelivered. */
export interface Redelivery {
  /** When the program wrote the payment to the retry topic. */
  readonly failedMs: number;
  readonly dueMs: number;
  readonly back: Seen;
}

const nameOf = ({ payment, attempt }: Pick<Seen, 'payment' | 'attempt'>): string => `payment ${payment}, attempt ${attempt}`;

export function redeliveriesOf({ delaysMs, payments, retries }: Ledger): Redelivery[] {
  const arrived = new Map(payments.map((record) => [nameOf(record), record]));
  return retries.flatMap(({ payment, attempt, writtenMs }) => {
    const back = arrived.get(nameOf({ payment, attempt: attempt + 1 }));
    return back === undefined ? [] : [{ failedMs: writtenMs, dueMs: writtenMs + (delaysMs[attempt] ?? 0), back }];
  });
}

/** Describes the deliveries and payments that are still outstanding. At the end of a run, they count as lost. */
export function missingIn(ledger: Ledger): string[] {
  const arrived = new Set(ledger.payments.map(nameOf));
  const dead = new Set(ledger.deadLetters.map(({ payment }) => payment));
  const paid = new Set(ledger.paid);
  const waiting = ledger.retries.filter(({ payment, attempt }) => {
    return attempt < ledger.delaysMs.length ? !arrived.has(nameOf({ payment, attempt: attempt + 1 })) : !dead.has(payment);
  });
  const open = Array.from({ length: ledger.sent }, (_, payment) => payment).filter((one) => !paid.has(one) && !dead.has(one));
  return [
    ...waiting.map((record) => `lost: ${nameOf(record)} has not left the topic for retries`),
    ...open.map((payment) => `lost: payment ${payment} is neither paid nor a dead letter`),
  ];
}

export function faultsOf(ledger: Ledger): string[] {
  const { payments, retries, deadLetters, paid, restarts, delaysMs } = ledger;
  const failed = new Set(retries.map(nameOf));
  const early = redeliveriesOf(ledger).filter(({ dueMs, back }) => Math.min(back.writtenMs, back.readMs) < dueMs);
  const unasked = [
    ...payments.filter(({ payment, attempt }) => attempt > 0 && !failed.has(nameOf({ payment, attempt: attempt - 1 }))),
    ...deadLetters.filter(({ payment }) => !failed.has(nameOf({ payment, attempt: delaysMs.length }))),
  ];
  const paidAgain = repeated(paid.map(String));
  return [
    ...missingIn(ledger),
    ...early.map(({ back }) => `early: ${nameOf(back)}`),
    ...unasked.map((record) => `without a committed failure before it: ${nameOf(record)}`),
    ...Object.entries({ payments, retries, deadLetters }).flatMap(([topic, records]) => {
      return repeated(records.map(nameOf)).map((name) => `twice among the ${topic}: ${name}`);
    }),
    ...(paidAgain.length > restarts ? [`paid twice, with ${restarts} restarts: ${paidAgain.join(', ')}`] : []),
  ];
}

function repeated(names: readonly string[]): string[] {
  return names.toSorted().filter((name, index, sorted) => name === sorted[index - 1]);
}

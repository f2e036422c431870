// The machines and racks whose loss would end the quorum or stop writes.
import { Prose } from '../parts/texts.tsx';

/** `risks` is undefined if the page has failed over to a broker before 0.8.0. */
export function FailureRisks({ risks = [] }: { risks: readonly string[] | undefined }) {
  return (
    <>
      {risks.map((risk) => (
        <p key={risk} class="risk">
          At risk: <Prose text={risk} />.
        </p>
      ))}
    </>
  );
}

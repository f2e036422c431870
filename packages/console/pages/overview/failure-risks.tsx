// The machines and racks whose loss would end the quorum or stop writes.
import { Prose } from '../parts/texts.tsx';

export function FailureRisks({ risks }: { risks: readonly string[] }) {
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

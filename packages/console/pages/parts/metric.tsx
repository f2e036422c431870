// One entry of a page's row of headline numbers.

interface MetricProps {
  readonly title: string;
  readonly value: string;
  readonly note: string;
  readonly tone?: string;
  readonly href?: string;
}

export function Metric({ title, value, note, tone = '', href }: MetricProps) {
  return (
    <div class={tone}>
      <dt>{href === undefined ? title : <a href={href}>{title}</a>}</dt>
      <dd>
        <b>{value}</b>
        <small>{note}</small>
      </dd>
    </div>
  );
}

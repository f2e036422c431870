// Search fields and filters whose only state is a parameter of the URL, so that a field cannot disagree with the results.
import { useLayoutEffect, useState } from 'preact/hooks';
import { inputTime } from '../format.ts';
import { changeQuery, navigations, route } from '../state/route.ts';
import { Field, type FieldProps } from './fields.tsx';

const typingMs = 300;

interface Conversion {
  readonly toParameter?: (text: string) => string;
  readonly toText?: (parameter: string) => string;
  /** Other parameters to set along with this one. Null removes one, such as a position in the previous results. */
  readonly alsoSets?: Readonly<Record<string, string | null>>;
}

/**
 * Binds a text field to a parameter, which is updated after a pause in typing. A click or Enter applies the text at once, so that
 * a button acts on what the user has typed. Going to another URL discards text that was not applied.
 */
export function useQueryText(name: string, { toParameter = String, toText = String, alsoSets }: Conversion = {}) {
  const parameter = route.value.query.get(name) ?? '';
  const navigation = navigations.value;
  const [typed, setTyped] = useState<{ text: string; isApplied: boolean; navigation: number } | null>(null);
  // Applied text is kept only for its spelling, such as a time that is half typed.
  const isShown = typed?.navigation === navigation && (!typed.isApplied || toParameter(typed.text) === parameter);
  useLayoutEffect(() => {
    if (!isShown || typed.isApplied) return undefined;
    const aborter = new AbortController();
    const cancel = (): void => {
      clearTimeout(timer);
      aborter.abort();
    };
    const apply = (): void => {
      cancel();
      changeQuery({ ...alsoSets, [name]: toParameter(typed.text) });
      setTyped({ ...typed, isApplied: true });
    };
    const timer = setTimeout(apply, typingMs);
    const options = { capture: true, signal: aborter.signal };
    document.addEventListener('click', apply, options);
    document.addEventListener('keydown', (event) => event.key === 'Enter' && apply(), options);
    return cancel;
  }, [typed, isShown]);
  return {
    value: isShown ? typed.text : toText(parameter),
    onText: (text: string) => setTyped({ text, isApplied: false, navigation }),
  };
}

type QueryFieldProps = Conversion & Omit<FieldProps, 'value' | 'onText'> & { readonly name: string };

export function QueryField({ name, toParameter = String, toText = String, alsoSets = {}, ...field }: QueryFieldProps) {
  return <Field type="search" {...field} {...useQueryText(name, { toParameter, toText, alsoSets })} />;
}

/** A time that is stored as `@` and epoch milliseconds. An incomplete time removes the parameter. */
export function QueryTime(props: Pick<QueryFieldProps, 'name' | 'label' | 'alsoSets'>) {
  const toParameter = (text: string): string => (Number.isFinite(Date.parse(text)) ? `@${Date.parse(text)}` : '');
  return <QueryField {...props} type="datetime-local" toParameter={toParameter} toText={(at) => inputTime(timeOf(at))} />;
}

/** Reads the parameter of a `QueryTime`. A link may also have an ISO 8601 time. Returns NaN if there is no time. */
export function timeOf(parameter = ''): number {
  const text = parameter.slice(1);
  return /^\d+$/.test(text) ? Number(text) : Date.parse(text);
}

export function QueryCheck({ name, label }: { name: string; label: string }) {
  return (
    <label class="check">
      <input
        type="checkbox"
        checked={route.value.query.get(name) === '1'}
        onChange={(event) => changeQuery({ [name]: event.currentTarget.checked })}
      />
      {label}
    </label>
  );
}

/**
 * Escapes the control characters in everything that Output prints for people, because any name or message may come from another
 * user of the cluster.
 *
 * Colours are applied before that. To tell them from escape sequences in the data, they use a random marker in place of ESC.
 */
import { paintAnsi, type Paint } from './style.ts';
import { escapeControls } from './table.ts';

const escape = '\u001b';
const marker = `<${Math.random()}${Math.random()}>`;

/** Colours text. The result must pass through {@link printable} or {@link withColors}. */
export const paintMarked: Paint = (tone, text) => {
  if (text === '') return text;
  const [open = '', close = ''] = paintAnsi(tone, ' ').replaceAll(escape, marker).split(' ');
  return `${open}${text}${close}`;
};

/** Applies the colours, and escapes nothing. */
export function withColors(text: string): string {
  return text.replaceAll(marker, escape);
}

/** Applies the colours, and escapes all control characters except tabs, so that the text stays on one line. */
export function printable(line: string): string {
  return withColors(line.replace(/[^\t]+/g, escapeControls));
}

/** JSON and YAML already escape the C0 controls. This escapes DEL and the C1 controls, so that the document stays valid. */
export function printableDocument(text: string): string {
  return text.replace(/[\u007f-\u009f]/g, (character) => `\\u00${character.charCodeAt(0).toString(16)}`);
}

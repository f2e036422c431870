/**
 * Text that a careless page would execute, hide or corrupt: markup, control characters and bidirectional overrides. The mock
 * server puts it into every client-controlled field.
 */
export const hostileMark = 'window.hasRun=1';

const pieces = [
  `<img src=x onerror="${hostileMark}">`,
  `<script>${hostileMark}</script>`,
  `"'><svg onload=${hostileMark}>`,
  'bell\u0007 escape\u001b[31m nul\u0000',
  'right\u202Eot\u202C tfel',
  'line\nbreak\ttab',
  'ünïcödé 🐦 漢字',
];

export function hostile(index: number): string {
  return pieces[index % pieces.length] ?? '';
}

/** The functions that JSX is compiled to. The bundler imports them into every file that needs them (scripts/pages.mjs). */
export { createElement, Fragment } from 'preact';

// The console's entry point in the browser.
import { render } from 'preact';
import { App } from './app.tsx';
import { receiveDraft } from './state/draft.ts';
import { enableConsoleFailover } from './state/failover.ts';
import { followCluster } from './state/live.ts';

const element = document.querySelector('#app');
if (element !== null) render(<App />, element);
followCluster();
enableConsoleFailover();
receiveDraft();

// The / key focuses the page's search field.
addEventListener('keydown', (event) => {
  const isTyping = event.target instanceof HTMLElement && event.target.matches('input, textarea, select');
  if (event.key !== '/' || isTyping || event.ctrlKey || event.metaKey) return;
  const search = document.querySelector<HTMLInputElement>('main input[type=search]');
  if (search === null) return;
  event.preventDefault();
  search.focus();
});

// The views and dialogs that load at the first visit to one of them. They need an agent that answers anyway.

// This import keeps all other modules in one file: see tools/ui/bundle.js.
import './app.js';

export { openMitigation } from './actions/bulk-dialog.js';
export { askDecision, askRerun, askRetry, runChain } from './chains/round-dialogs.js';

import './actions/action-list.js';
import './chains/chain-list.js';
import './chains/chain-page.js';
import './actions/maintenance-page.js';
import './runs/runs-page.js';
import './actions/start-page.js';
import './schedule/upcoming-page.js';

export { openSandbox } from './schedule/sandbox.js';

// The views, tabs and dialogs that load at the first visit to one of them. They need an agent that answers anyway.

import './actions/action-list.js';
import './chains/chain-list.js';
import './chains/chain-page.js';
import './actions/maintenance-page.js';
import './job-page/job-definition.js';
import './job-page/job-firings.js';
import './job-page/job-schedule.js';
import './runs/runs-page.js';
import './actions/start-page.js';
import './schedule/upcoming-page.js';

export { openMitigation as bulk } from './actions/bulk-dialog.js';
export { openTail as tail } from './output/multi-tail.js';
export { openSandbox } from './schedule/sandbox.js';

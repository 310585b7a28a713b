// The views that load at the first visit to one of them. They need an agent that answers anyway.

// This import keeps all other modules in one file: see tools/ui/bundle.js.
import './app.js';

import './action-list.js';
import './chain-list.js';
import './chain-page.js';
import './maintenance-page.js';
import './runs-page.js';
import './start-page.js';
import './upcoming-page.js';

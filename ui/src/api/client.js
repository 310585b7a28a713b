// The client of the HTTP API: requests with the token, and server-sent events read by
// fetch, since EventSource can't send a token.

/** @import {Access, ActionPage, AgentEvent, Calendar, Chain, Cluster, ClusterPause, ConfigStatus, DecisionRequest, Definition, Differences, Dismissal, FiringResults, GroupedJobs, Job, LogLine, Machine, Next, OpenProblem, Order, OrderList, OrderRequest, PlannedPeriod, PlannedResult, Problem, RemovedRun, RepairPlan, RunOutput, RunPage, RunRecord, Runs, RunSummary, RunTimeline, RunTotals, SchedulePreview, SearchResult, Silence, SilenceRequest, SilenceResult, Start, UndoneFirings, Why} from './types.js' */
import { dashboardSecret } from './dashboard-secret.js';
import { allQualified, nameOn, presentName, qualified, split } from './qualified-names.js';
import { nextReading, yieldWithoutTurn } from './stream-turn.js';
import { labelPairs } from '../lib/name-patterns.js';
import { period as between } from '../lib/periods.js';

const tokenKey = 'yacron2.token';
// In milliseconds. It does not apply to streams.
const requestTimeout = 10_000;
// The agent sends a keep-alive every 15 s. After two are missed, the connection counts as dead.
const streamTimeout = 40_000;

/** A failed request. */
export class APIError extends Error {
  /**
   * @param {number} status 0 if there was no answer
   * @param {string} message
   * @param {Problem[]} [problems] details of the message
   * @param {string} [code] as in ErrorBody
   */
  constructor(status, message, problems = [], code = '') {
    super(message);
    this.status = status;
    this.problems = problems;
    this.code = code;
  }
}

/** A node has answered that it did not start or cancel a job. */
export class FailedStart extends Error {
  /** @param {Start} answer */
  constructor({ reason, code }) {
    super(reason);
    this.code = code;
  }
}

/** An action may or may not have taken effect, because its response was lost or a server failed on the way. */
export class UnknownResult extends APIError {}

/** A proxy has redirected a request to its login page. */
export class SignInError extends APIError {
  constructor() {
    super(401, 'you are signed out');
  }
}

/** The agent has no tokens, and does not trust this browser. The message says how to get access. */
export class LocalOnlyError extends APIError {
  /** @param {string} message */
  constructor(message) {
    super(401, message);
  }
}

/** The token of this tab, '' without one. */
export function token() {
  return sessionStorage.getItem(tokenKey) ?? '';
}

/** @param {string} value '' removes it */
export function setToken(value) {
  if (value) {
    sessionStorage.setItem(tokenKey, value);
  } else {
    sessionStorage.removeItem(tokenKey);
  }
}

/** @param {string} node '' for this one */
const onNode = (node) => node && `node=${encodeURIComponent(node)}`;

/** The parameter that repeats a further job of a round. @param {string} long */
const together = (long) => `with=${encodeURIComponent(split(presentName(long)).name)}`;

/** Translates the job in a query for records. @param {URLSearchParams} query */
function recordQuery(query) {
  const { name, host } = split(query.get('name') ?? '');
  const translated = new URLSearchParams(query);
  if (host) {
    translated.set('name', name);
    translated.set('node', host);
  }
  return translated;
}

/** Qualifies the job of an event or a line. @template {{job?: string, node?: string}} T @param {T} item @returns {T} */
const withJobOnNode = (item) => (item.job === undefined ? item : { ...item, job: nameOn(item.job, item.node) });

/**
 * The path of a job, or of one of its resources. Browsers shorten paths that have the
 * segments . and .., so jobs of these names are named in the query.
 * @param {string} long the name, as in qualified-names.js. An open dialog may still have a former name
 * @param {string} [resource]
 * @param {string} [query]
 */
function jobPath(long, resource = '', query = '') {
  const { name, host } = split(presentName(long));
  const dots = name === '.' || name === '..';
  const path = `jobs/${dots ? '-' : encodeURIComponent(name)}${resource && `/${resource}`}`;
  const parameters = [dots && `name=${name}`, !query.startsWith('node=') && onNode(host), query]
    .filter(Boolean)
    .join('&');
  return parameters ? `${path}?${parameters}` : path;
}

/**
 * Sends a request, and throws unless it succeeds.
 * @param {string} path
 * @param {RequestInit} init
 * @param {number} [expected] a status that is a result, not a failure
 */
async function request(path, init, expected) {
  const headers = new Headers(init.headers);
  headers.set('Accept', headers.get('Accept') ?? 'application/json');
  const sent = token();
  if (sent) {
    // A header takes one byte per character, and the agent compares the token in UTF-8.
    headers.set('Authorization', `Bearer ${String.fromCharCode(...new TextEncoder().encode(sent))}`);
  }
  if (dashboardSecret()) {
    headers.set('Yacron2-Dashboard-Secret', dashboardSecret());
  }
  let response;
  try {
    response = await fetch(path, {
      ...init,
      headers,
      cache: 'no-store',
      credentials: 'same-origin',
      redirect: 'manual',
    });
  } catch (error) {
    if (init.signal?.aborted && init.signal.reason?.name === 'TimeoutError') {
      throw new APIError(0, `no response within ${requestTimeout / 1000} s`);
    }
    if (init.signal?.aborted) {
      throw error;
    }
    throw new APIError(0, 'the agent is not responding');
  }
  // The agent itself never redirects.
  if (response.type === 'opaqueredirect') {
    throw new SignInError();
  }
  if (response.headers.has('Yacron2-Agent-Unreachable')) {
    throw new APIError(0, 'the agent is not responding'); // The response is from yacron2 dashboard.
  }
  if (!response.ok && response.status !== expected) {
    throw await responseError(response);
  }
  return response;
}

/**
 * Reads a response body, and converts failures to APIError.
 * @template T
 * @param {Promise<T>} body
 * @returns {Promise<T>}
 */
async function readBody(body) {
  try {
    return await body;
  } catch (error) {
    throw new APIError(
      0,
      error instanceof SyntaxError ? 'the response is not from an agent' : 'the response was cut off',
    );
  }
}

/** @param {Response} response */
async function responseError(response) {
  const text = await response.text().catch(() => '');
  let message = text.replace(/^\d{3}: /, '');
  let problems, code;
  try {
    const body = JSON.parse(text);
    if (body.code === 'local_only') {
      return new LocalOnlyError(body.error);
    }
    message = body.error ?? body.reason ?? message;
    ({ problems, code } = body);
  } catch {
    // Not JSON, probably from a proxy: use the text.
  }
  return new APIError(
    response.status,
    message.slice(0, 500) || response.statusText || `status ${response.status}`,
    problems,
    code,
  );
}

/** Called with the Date header of responses, to estimate the agent's clock. */
export const clockListeners = new Set(/** @type {((serverTime: number, from: number, to: number) => void)[]} */ ([]));

/**
 * Fetches JSON.
 * @param {string} path
 * @param {AbortSignal} [signal]
 * @returns {Promise<any>}
 */
async function get(path, signal) {
  const limit = AbortSignal.timeout(requestTimeout);
  const from = Date.now();
  const response = await request(path, { signal: signal ? AbortSignal.any([signal, limit]) : limit });
  const date = Date.parse(response.headers.get('Date') ?? '');
  for (const listener of clockListeners) {
    if (!Number.isNaN(date)) {
      listener(date, from, Date.now());
    }
  }
  return readBody(response.json());
}

/**
 * Sends an action, without a timeout, because cancelling a job may take its killTimeout. Every error that is not
 * a refusal is an UnknownResult.
 * @param {string} path
 * @param {object} [body]
 * @param {number} [expected] as in request
 * @returns {Promise<any>} the JSON of the response, or an empty object if it has no body
 */
async function post(path, body, expected) {
  /** @type {RequestInit} */
  const init = { method: 'POST' };
  if (body) {
    init.body = JSON.stringify(body);
    init.headers = { 'Content-Type': 'application/json' };
  }
  try {
    const response = await request(path, init, expected);
    return await readBody(response.text().then((text) => JSON.parse(text || '{}')));
  } catch (error) {
    const isUnknown =
      error instanceof APIError && ([0, 500, 502, 504].includes(error.status) || error.code === 'unconfirmed');
    throw isUnknown ? new UnknownResult(error.status, error.message) : error;
  }
}

/** @returns {Promise<string>} */
export async function version() {
  const response = await request('version', { signal: AbortSignal.timeout(requestTimeout) });
  return readBody(response.text());
}

// Job queries cover all nodes.
const everywhere = 'scope=cluster';

/** @param {URLSearchParams} wanted the groups and hosts whose jobs are all listed @returns {Promise<GroupedJobs>} */
export const jobs = (wanted) => get(`job-groups?${wanted}`).then(allQualified);
/** @param {string} name @returns {Promise<Job>} */
export const job = (name) => get(jobPath(name, '', everywhere)).then(qualified);
/** @param {string} name @returns {Promise<Runs>} */
export const runs = (name) => get(jobPath(name, 'runs', everywhere));
/** @param {string} name @param {string} run @param {AbortSignal} signal @returns {Promise<RunOutput>} */
export const output = (name, run, signal) => get(jobPath(name, `runs/${encodeURIComponent(run)}/output`), signal);
/** @param {string} name @param {string} run @returns {Promise<RunRecord>} */
export const record = (name, run) => get(jobPath(name, `runs/${encodeURIComponent(run)}`));
/** @param {URLSearchParams} query @returns {Promise<RunPage>} */
export const history = (query) => get(`runs?${recordQuery(query)}&fold_polls=true`);
/** @param {URLSearchParams} query @returns {Promise<RunSummary>} */
export const summary = (query) => get(`runs/summary?${recordQuery(query)}`);
/** @param {URLSearchParams} query @returns {Promise<RunTotals>} */
export const totals = (query) => get(`runs/totals?${recordQuery(query)}`);
/** @param {URLSearchParams} query @returns {Promise<RunTimeline>} */
export const timeline = (query) => get(`runs/timeline?${query}`);
/** @param {string} name @returns {Promise<Definition>} */
export const definition = (name) => get(jobPath(name, 'definition'));
/** @param {URLSearchParams} query @returns {Promise<ActionPage>} */
export const actions = (query) => get(`actions?${query}`);
/** @param {string} name @param {number} n @returns {Promise<Next>} */
export const next = (name, n) => get(jobPath(name, 'next', `n=${n}`));
/** @param {string} text @param {boolean} isDeep whether to read all stored runs, and not only the recent ones @returns {Promise<SearchResult>} */
export async function search(text, isDeep) {
  const result = await get(`output?${isDeep ? 'lines=1000&grep' : 'coverage=true&text'}=${encodeURIComponent(text)}`);
  return { ...result, found: result.found.map(withJobOnNode) };
}
/**
 * The firings in a period, which includes its start but not its end.
 * @param {number} from in milliseconds
 * @param {number} to
 * @returns {Promise<Calendar>}
 */
export const calendar = (from, to, match = '*') =>
  get(`calendar.ics?${new URLSearchParams({ ...between(from - 1, to - 1), match })}`);
/** The calendar as a file. */
export const calendarFile = async () =>
  (await request('calendar.ics', { headers: { Accept: 'text/calendar' } })).blob();
/** @param {string} query @returns {Promise<SchedulePreview>} */
export const preview = (query) => get(`schedule/next?${query}`);
/** @param {string} name @returns {Promise<Why>} */
export const why = (name) => get(jobPath(name, 'why', everywhere));
/**
 * @param {string} name
 * @param {URLSearchParams} query its node is only for a job of which each node has its own firings
 * @returns {Promise<FiringResults>}
 */
export const firingResults = (name, query) => get(jobPath(name, 'firings', `${everywhere}&${query}`));
/** @param {string} name @param {string} from @returns {Promise<UndoneFirings>} */
export const undoneFirings = (name, from) => get(jobPath(name, 'undone', `from=${from}`));
/** The text of one of a job's files. @param {string} name @param {string} path */
export async function fileText(name, path) {
  const { content = '' } = await get(jobPath(name, 'file', `path=${encodeURIComponent(path)}`));
  return new TextDecoder().decode(Uint8Array.from(atob(content), (byte) => byte.charCodeAt(0)));
}
/** @param {string} kinds separated by commas @returns {Promise<OpenProblem[]>} */
export const openProblems = (kinds) => get(`problems?kind=${kinds}`);
/** @returns {Promise<Cluster>} */
export const cluster = () => get('cluster');
/** @returns {Promise<Differences[]>} */
export const differences = () => get('cluster/differences');
/** @returns {Promise<ConfigStatus>} */
export const configStatus = () => get('config/status');
/** @returns {Promise<Machine>} */
export const machine = () => get('node');
/** @returns {Promise<Access>} */
export const access = () => get('token');

/** Requests the whole output of a run as text. @param {string} name @param {string} run @param {AbortSignal} [signal] */
export const wholeOutput = (name, run, signal) =>
  request(jobPath(name, `runs/${encodeURIComponent(run)}/output.txt`), { signal });

/**
 * Reads a response as pieces of text. Not all browsers can iterate over a stream.
 * @param {Response} response
 * @returns {AsyncGenerator<string>}
 */
export async function* chunks(response) {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  for (let chunk = await reader?.read(); chunk?.done === false; chunk = await reader?.read()) {
    yield chunk.value;
  }
}

/** Why the agent is not ready, '' if it is. */
export async function notReady() {
  const response = await request('ready', { signal: AbortSignal.timeout(requestTimeout) }, 503);
  if (response.status === 503) {
    const body = await response.json().catch(() => ({}));
    return String(body.reason ?? 'the agent is not ready');
  }
  return '';
}

/**
 * Posts a start or a cancellation, and throws if the agent reports that it failed.
 * @param {string} path
 * @param {object} [body]
 * @returns {Promise<Start>}
 */
async function postAction(path, body) {
  const answer = await post(path, body);
  if (answer.state === 'failed') {
    throw answer.code === 'unsettled' ? new UnknownResult(503, answer.reason) : new FailedStart(answer);
  }
  return answer;
}

/** @param {string} name @param {string} node @param {Record<string, string>} [parameters] */
export const start = (name, node, parameters) =>
  postAction(jobPath(name, 'start', onNode(node)), parameters && { parameters });
/** @param {string} name */
export const cancel = (name) => post(jobPath(name, 'cancel'));
/** @param {string} name @returns {Promise<string[]>} the node of each run that now counts as lost */
export const giveUp = (name) => post(jobPath(name, 'lost/cancel'));
/** @param {string} name */
export const cancelRetries = (name) => post(jobPath(name, 'retries/cancel'));
/** @param {string} name @param {{run_id: string, node: string}} run */
export const cancelRun = (name, { run_id: id, node }) =>
  postAction(jobPath(name, `runs/${encodeURIComponent(id)}/cancel`, onNode(node)));
/** @param {string} name @param {string} node */
export const cancelOn = (name, node) => postAction(jobPath(name, 'cancel', onNode(node)));

/** @param {string} name @param {string} round '' for the newest @returns {Promise<Chain>} */
export const chain = (name, round) =>
  get(jobPath(name, 'chain', round && `at=${encodeURIComponent(round)}&archive=true`));
/** @param {string} name @param {Record<string, string>} [parameters] */
export const startChain = (name, parameters) => postAction(jobPath(name, 'chain/start'), parameters && { parameters });
/**
 * Runs a past firing, or repeats a job in a round.
 * @param {string} name
 * @param {string} firing
 * @param {Record<string, string>} parameters
 * @param {{again?: boolean, node?: string, others?: string[], fingerprint?: string}} options
 *   others: more jobs of the round to repeat; fingerprint: of the step that the user has seen
 */
export function startFiring(name, firing, parameters, { again = false, node = '', others = [], fingerprint = '' }) {
  const query = [onNode(node), `again=${again}`, ...others.map(together)];
  query.push(fingerprint && `if_unchanged=${fingerprint}`);
  const resource = `firings/${encodeURIComponent(firing)}/start`;
  return postAction(jobPath(name, resource, query.filter(Boolean).join('&')), { parameters });
}
/** @param {URLSearchParams} query @returns {Promise<RepairPlan>} */
export const repairPlan = (query) => get(`repair?${query}`);
/** @param {OrderRequest} approved @returns {Promise<Order>} */
export function createOrder(approved) {
  // An open dialog may still have the former names of jobs.
  const work = approved.work.map((one) => {
    const present = (/** @type {string} */ name) => split(nameOn(name, one.host)).name;
    return { ...one, job: present(one.job), steps: one.steps?.map(present) };
  });
  return post('orders', { ...approved, work });
}
/** @param {string} query selects the jobs @returns {Promise<OrderList>} */
export const orders = (query) => get(`orders?${everywhere}&${query}`);
/** @param {Order} which @param {string} action @param {string} query */
const orderPath = ({ id, node }, action, query) => `orders/${encodeURIComponent(id)}${action}?${onNode(node)}&${query}`;
/** An order with its results. @param {Order} which @param {string} query as in orders @returns {Promise<Order>} */
export const order = (which, query) => get(orderPath(which, '', query));
/** @param {Order} which @param {string} query as in orders @returns {Promise<Order>} */
export const stopOrder = (which, query) => post(orderPath(which, '/stop', query));
/** @param {Dismissal} dismissal one from a plan, with a note */
export function dismiss(dismissal) {
  const name = nameOn(dismissal.job, dismissal.host);
  return post(jobPath(name, 'dismiss', onNode(dismissal.host ?? '')), { ...dismissal, job: split(name).name });
}
/** @param {string} name @param {DecisionRequest} approval */
export const decide = (name, approval) => post(jobPath(name, 'decision'), approval);

/**
 * Ends the pause of a job, or of all whose names match a pattern, on all nodes.
 * @param {{job?: string, match?: string, labels?: Record<string, string>}} which
 * @returns {Promise<ClusterPause>}
 */
export const resume = (which) => post(pausePath(which, 'resume'));
/**
 * Pauses a job, or all whose names match a pattern, on all nodes.
 * @param {{job?: string, match?: string, labels?: Record<string, string>}} which
 * @param {{until: string, note?: string}} body
 * @returns {Promise<ClusterPause>}
 */
export const pause = (which, body) => post(pausePath(which, 'pause'), body);

/**
 * Pauses a job on its host alone.
 * @param {string} name
 * @param {{until: string, note?: string}} body
 * @returns {Promise<ClusterPause>}
 */
export const pauseOnHost = async (name, body) => ({
  pause: await post(jobPath(name, 'pause'), body),
  unreached: [],
});
/** @param {string} name @returns {Promise<ClusterPause>} */
export const resumeOnHost = (name) => post(jobPath(name, 'resume')).then(() => ({ unreached: [] }));

/** @param {{job?: string, match?: string, labels?: Record<string, string>}} which @param {string} action */
const pausePath = ({ job: name, match = '', labels }, action) => {
  const narrowing = labelPairs({ labels })
    .map((pair) => `&label=${encodeURIComponent(pair)}`)
    .join('');
  return name === undefined
    ? `${action}?match=${encodeURIComponent(match)}${narrowing}`
    : jobPath(name, action, everywhere);
};

/** @returns {Promise<PlannedPeriod[]>} */
export const planned = () => get('planned');
/** @param {PlannedPeriod} period @returns {Promise<PlannedResult>} */
export const plan = (period) => post('planned', period);
/** @param {PlannedPeriod} period @returns {Promise<PlannedResult>} */
export const withdraw = (period) => post('planned/withdraw', period);

/** @returns {Promise<Silence[]>} */
export const silences = () => get('silences');
/** @returns {Promise<RemovedRun[]>} */
export const removedRuns = () => get('removed-runs');
/** @param {SilenceRequest} body @returns {Promise<SilenceResult>} */
export const silence = (body) => post('silence', body);
/** @param {Silence} ended @returns {Promise<SilenceResult>} */
export const unsilence = ({ match, labels, node }) => post('unsilence', { match, labels, node });

/** Reloads the configuration. Invalid files are reported in the result. @returns {Promise<ConfigStatus>} */
export const reload = () => post('reload', undefined, 422);

/** @typedef {{id: string, name: string, data: string}} Message */

/**
 * after is the ID of the last message received. take gets the messages of one chunk.
 * @typedef {{signal: AbortSignal, after?: string, open?: () => void, take: (messages: Message[]) => void}} Reading
 */

/**
 * Reads server-sent events until the stream ends. Callers do not notice the pauses of stream-turn.js.
 * @param {string} path
 * @param {Reading} reading
 */
async function stream(path, { signal, after, open, take }) {
  for (let isFirst = true; ; isFirst = false) {
    const [yielded, closed] = [new AbortController(), new AbortController()];
    try {
      return await readStream(path, {
        signal: AbortSignal.any([signal, yielded.signal]),
        after,
        open: () => {
          yieldWithoutTurn(yielded, closed.signal);
          return isFirst && open?.();
        },
        take: (messages) => {
          after = messages.findLast(({ id }) => id)?.id ?? after;
          take(messages);
        },
      });
    } catch (error) {
      if (signal.aborted || !yielded.signal.aborted) {
        throw error;
      }
    } finally {
      closed.abort();
    }
    await nextReading();
  }
}

/**
 * Reads server-sent events from one connection.
 * @param {string} path
 * @param {Reading} reading
 */
async function readStream(path, { signal, after, open, take }) {
  const dead = new AbortController();
  /** @type {Record<string, string>} */
  const headers = { Accept: 'text/event-stream, application/json;q=0.1' };
  if (after) {
    headers['Last-Event-ID'] = after;
  }
  const response = await request(path, { headers, signal: AbortSignal.any([signal, dead.signal]) });
  if (!response.body) {
    throw await responseError(response);
  }
  open?.();
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (;;) {
    const timer = setTimeout(() => dead.abort(), streamTimeout);
    let chunk;
    try {
      chunk = await reader.read();
    } catch (error) {
      throw signal.aborted ? error : new APIError(0, 'the stream was cut off');
    } finally {
      clearTimeout(timer);
    }
    if (chunk.done) {
      return;
    }
    const blocks = (rest + chunk.value).split('\n\n');
    rest = blocks.pop() ?? '';
    const messages = blocks.map(message).filter((m) => m.data !== '');
    if (messages.length > 0) {
      take(messages);
    }
  }
}

/**
 * Reads one message; a comment has no data.
 * @param {string} block
 * @returns {Message}
 */
function message(block) {
  const m = { id: '', name: 'message', data: '' };
  for (const line of block.split('\n')) {
    const at = line.indexOf(':');
    const value = line.slice(at + 1).replace(/^ /, '');
    switch (line.slice(0, Math.max(at, 0))) {
      case 'id':
        m.id = value;
        break;
      case 'event':
        m.name = value;
        break;
      case 'data':
        m.data = m.data ? `${m.data}\n${value}` : value;
        break;
      default: // a comment
    }
  }
  return m;
}

// How many past events the page loads at first.
const initialEvents = 1000;

/**
 * Streams the agent's events, starting with recent ones unless it resumes.
 * @param {{signal: AbortSignal, after: string, open: () => void, take: (events: AgentEvent[], lastID: string) => void}} options
 */
export function events({ signal, after, open, take }) {
  return stream(`events?${everywhere}${after ? '' : `&last=${initialEvents}`}`, {
    signal,
    after,
    open,
    take: (messages) =>
      take(
        messages.map((m) => withJobOnNode(JSON.parse(m.data))),
        messages.findLast((m) => m.id)?.id ?? '',
      ),
  });
}

/** How many lines a run had printed up to the line with an ID, 0 if it is not known. @param {string} id */
export const linesAt = (id) => Number(/-(\d+)$/.exec(id)?.[1] ?? 0);

/**
 * Streams the output of a run on any node. Throws if the stream ends before the run does.
 * @param {string} name
 * @param {string} run
 * @param {{signal: AbortSignal, after: string, open?: () => void, take: (lines: LogLine[], lastID: string) => void}} options
 */
export async function logs(name, run, { signal, after, open, take }) {
  let complete = false;
  await stream(jobPath(name, `runs/${encodeURIComponent(run)}/logs`), {
    signal,
    after,
    open,
    take: (messages) => {
      const lines = messages.filter((m) => m.name === 'line');
      if (lines.length > 0) {
        take(
          lines.map((m) => JSON.parse(m.data)),
          lines.at(-1)?.id ?? '',
        );
      }
      complete = messages.some((m) => m.name === 'end' && JSON.parse(m.data).reason !== 'running');
    },
  });
  if (!complete) {
    throw new APIError(0, 'the stream was cut off');
  }
}

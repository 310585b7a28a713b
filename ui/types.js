// Types of the HTTP API, following agent/httpapi/openapi.yaml. This module has no code. Instants
// are RFC 3339 strings, and durations are seconds.

/** @typedef {'success'|'failure'|'cancelled'|'lost'} Outcome */
/** @typedef {'unknown'|'self'|'agreed'|'syncing'|'drifted'|'unreachable'|'untrusted'|'conflict'} PeerStatus */

/**
 * @typedef {object} Run
 * @property {Outcome} outcome
 * @property {number|null} exit_code
 * @property {string|null} started_at
 * @property {string} finished_at
 * @property {number|null} duration
 * @property {string|null} fail_reason
 * @property {string} [cause] why it did not succeed, in words
 * @property {string} [run_id]
 * @property {string} [firing]
 * @property {string} [trigger]
 * @property {number} [attempt]
 * @property {string} [node]
 * @property {string} [by]
 * @property {string[]} [notes]
 * @property {string} [retry_at]
 * @property {number} [cpu_seconds]
 * @property {number} [max_rss_bytes]
 * @property {number} [output_lines] how many lines it printed
 */

/**
 * @typedef {object} Condition
 * @property {'stopped'|'failing'|'missed'|'overdue'|'approval'|'paused'|'node-pause'} kind
 * @property {string} [code] the cause
 * @property {string} detail
 * @property {string} [node] where the problem is
 * @property {string} [run_id] the run that caused it
 * @property {string[]} [blocks] the steps that it holds up
 * @property {string} advice
 * @property {string} command
 */

/**
 * @typedef {object} OpenProblem
 * @property {string} key
 * @property {string} kind that of a condition, or trouble
 * @property {string} code
 * @property {string} cause
 * @property {string} [job]
 * @property {string[]} [jobs] that it holds up
 * @property {string} [node]
 * @property {string} [run_id]
 * @property {string} [repair]
 */

/** @typedef {{since: string, until: string|null, note: string|null, by: string|null, warning?: string, everywhere?: boolean, match?: string, node?: string}} Pause */
/** @typedef {{runs_on?: string[], conditions?: Condition[]}} JobHealth */
/** @typedef {{pause?: Pause, unreached: string[]}} ClusterPause */
/** @typedef {{run_id: string, node: string, started_at: string, trigger: string, attempt: number, by?: string, firing?: string, unreachable?: boolean}} RunningRun */
/** @typedef {{count: number, first: string, last: string, waits?: string}} Owed */
/** @typedef {{state: 'started'|'waiting'|'failed', run_id?: string, reason?: string}} Start */
/** @typedef {{outcome: Outcome, duration: number|null}} HistoryEntry */

/**
 * @typedef {object} Job
 * @property {string} name
 * @property {boolean} enabled
 * @property {string} schedule
 * @property {string} command
 * @property {string} [description]
 * @property {boolean} captureStdout
 * @property {boolean} captureStderr
 * @property {boolean} utc
 * @property {string|null} timezone
 * @property {boolean} running
 * @property {number[]} pids
 * @property {number|null} scheduled_in
 * @property {Run|null} last_run
 * @property {HistoryEntry[]} history
 * @property {string} [host] to which it belongs
 * @property {boolean} [remote] that is another node
 * @property {boolean} [crontab] it is an entry of that host's crontabs
 * @property {boolean} [keepStdout] standard output is stored without captureStdout
 * @property {string[]} [awaiting] the rounds that wait for an approval, the oldest first
 * @property {number} [delay] by splay, in seconds
 * @property {string} [clusterPolicy]
 * @property {string|null} [clusterOwner]
 * @property {Pause} [paused]
 * @property {RunningRun[]} [running_on] the oldest first
 * @property {Owed} [owed]
 * @property {{at: string, waits?: string}} [retry]
 * @property {string} [concurrencyPolicy]
 * @property {Missed} [missed]
 * @property {boolean} [blocked]
 * @property {JobHealth} [health]
 * @property {Pause[]} [paused_on] the pauses of single nodes
 * @property {string[]} [ran_on]
 * @property {string[]} [failing_on]
 * @property {string} [last_error]
 * @property {string[]} [overdue] exceeded limits
 * @property {string[]} [after] the jobs before it in a chain
 * @property {string} [dag]
 * @property {Parameter[]} [parameters]
 * @property {string[]} [nodes] names and tags of the nodes that may run it; "!" excludes
 * @property {string[]} [uses] shared limits
 * @property {boolean} [blocked] by onlyIfLastSucceeded
 * @property {string[]} [waits_for] the unreachable nodes that hold it up
 * @property {string} [waiting] for which slot of a shared limit a run waits
 */

/** @typedef {{file?: string, line?: number, version?: number, values: {key: string, text: string}[]}} Definition */
/** @typedef {{name: string, default: string, description?: string, pattern?: string, values?: string[]}} Parameter */
/** @typedef {{name: string, after?: string[], state?: string, reason?: string, run?: Run}} Step */
/** @typedef {{name: string, dag?: string, firing?: string, rounds: string[], steps: Step[]}} Chain */
/** @typedef {{decision: string, reason: string, firing: string}} Approval */

/** @typedef {{firing: string|null, at: string, code: string, reason: string, first?: string, count?: number, node?: string}} Missed */

/**
 * @typedef {object} Stats
 * @property {number} total
 * @property {number} success
 * @property {number} failure
 * @property {number} cancelled
 * @property {number} [lost]
 * @property {number} [missed]
 * @property {number|null} success_rate
 * @property {number|null} avg_duration
 * @property {number|null} min_duration
 * @property {number|null} max_duration
 * @property {number|null} last_duration
 */

/** @typedef {{name: string, runs: Run[], missed?: Missed[], stats: Stats}} Runs */
/** @typedef {{job: string, status: string, time: string, run?: Run, missed?: Missed, running?: RunningRun}} RunRecord */
/** @typedef {{complete_since?: string, gaps?: {node?: string, from: string, to: string}[], catching_up?: boolean}} Coverage */
/** @typedef {Coverage & {runs: RunRecord[], next_cursor?: string}} RunPage */
/** @typedef {Coverage & {totals: RunTotal[]}} RunTotals */
/** @typedef {{job: string, spans: {status: string, from: string, to: string, count: number}[]}} RunLane */
/** @typedef {Coverage & {from: string, to: string, lanes: RunLane[], jobs: number, runs: number, failure: number}} Timeline */
/** @typedef {Record<Outcome|'missed', number> & {from: string, avg_duration: number|null, max_duration: number|null}} Bucket */
/** @typedef {{buckets: Bucket[]}} RunSummary */
/** @typedef {{actions: Action[], next_cursor?: string}} ActionPage */

/**
 * @typedef {object} RunTotal
 * @property {string} name of a job or a node
 * @property {number} runs
 * @property {number} failure
 * @property {number} lost
 * @property {number} missed
 * @property {number|null} median_duration
 * @property {number|null} max_duration
 * @property {Run} [last_run]
 */

/**
 * @typedef {object} Action
 * @property {string} at
 * @property {string} action
 * @property {string} node through which it was requested
 * @property {string} [job]
 * @property {string} [match]
 * @property {string} [target] the node that is acted on
 * @property {string} [who]
 * @property {string} [claimed] the name that the client sent, which is not verified
 * @property {string} [via]
 * @property {string} [address]
 * @property {string} [run_id]
 * @property {string} [firing]
 * @property {string} [detail]
 * @property {string[]} [added]
 * @property {string[]} [changed]
 * @property {string[]} [removed]
 */

/** @typedef {{at: string, local: string, note: string|null}} Firing */
/** @typedef {{name: string, enabled: boolean, schedule: string, timezone: string|null, firings: Firing[], concurrencyPolicy?: string, dayMatch?: string}} Next */
/** @typedef {{schedule: string, canonical: string, timezone: string|null, firings: Firing[], warnings: Problem[], jobs: string[], jobs_total: number}} SchedulePreview */

/** @typedef {LogLine & {job: string, run_id: string, node: string}} FoundLine */
/** @typedef {{from: string, to: string, firings: {job: string, at: string}[], frequent: string[], truncated?: boolean}} Calendar */

/** @typedef {{node: string, missing?: string[], extra?: string[], changed?: {job: string, keys: string[]}[], error?: string}} Differences */

/**
 * @typedef {object} Decision
 * @property {string|null} first
 * @property {string|null} firing
 * @property {number} count
 * @property {string} at
 * @property {string} trigger
 * @property {string} outcome
 * @property {string} code
 * @property {string} reason
 * @property {string|null} owner
 * @property {string} [node] the one that decided
 */

/**
 * @typedef {object} Why
 * @property {JobHealth} [health]
 * @property {string} name
 * @property {string} node
 * @property {{action: string, code: string, reason: string, owner: string|null}} [now]
 * @property {Owed} [owed]
 * @property {Decision[]} decisions
 * @property {Missed[]} missed
 * @property {Run[]} runs
 */

/** @typedef {{node_name: string, instance_id?: string, agreed: boolean, stopping?: boolean}} PeerMember */
/** @typedef {{use: string, expires: string, renew_at?: string}} Certificate */

/**
 * @typedef {object} Peer
 * @property {string} host
 * @property {PeerStatus} status
 * @property {string|null} job_set_id
 * @property {string|null} node_name
 * @property {string|null} last_seen
 * @property {string|null} last_error
 * @property {number} mismatch_streak
 * @property {string} [instance_id]
 * @property {string[]} [tags]
 * @property {boolean} [stopping]
 * @property {PeerMember[]} [members] its view of the other nodes
 * @property {{ahead: number, within: number, excessive: boolean}} [clock]
 * @property {boolean} [impaired]
 * @property {boolean} [older_version]
 * @property {string} [certificate_expires]
 * @property {string} [certificate_renew_at]
 */

/**
 * @typedef {object} Cluster
 * @property {boolean} enabled
 * @property {Peer[]} peers
 * @property {string} [error]
 * @property {string} [backend]
 * @property {string} [node_name]
 * @property {string} [job_set_id]
 * @property {number} [cluster_size]
 * @property {number} [quorum]
 * @property {boolean} [elect_leader]
 * @property {'single-leader'|'spread'} [distribution]
 * @property {boolean} [conflict]
 * @property {string[]} [conflict_names]
 * @property {boolean} [size_conflict]
 * @property {number[]} [conflicting_sizes]
 * @property {boolean} [policy_conflict]
 * @property {string[]} [conflicting_policies]
 * @property {boolean} [quorate]
 * @property {string|null} [leader]
 * @property {boolean} [is_leader]
 * @property {Record<string, unknown>} [lease]
 * @property {string} [instance_id]
 * @property {string[]} [tags]
 * @property {boolean} [stopping]
 * @property {number} [agreeing]
 * @property {Certificate[]} [certificates]
 * @property {{node: string, since: string, by?: string, done?: boolean, running?: string[]}[]} [drained] done: its runs have ended
 * @property {string} [no_vote] why this node has no vote
 * @property {{name: string, address: string, vote: boolean, role?: string, version?: string, note?: string}[]} [roster] all members
 */

/**
 * @typedef {object} Problem
 * @property {string} [file]
 * @property {number} [line]
 * @property {number} [column]
 * @property {string} [job]
 * @property {string} [key]
 * @property {string} message
 * @property {string} [hint]
 * @property {string} [source]
 * @property {boolean} [ignored] what it is about is not in effect
 */

/** @typedef {{undelivered?: {at: string, job?: string, hook: string, reporter: string, error: string}[]}} Machine */

/**
 * @typedef {object} ConfigStatus
 * @property {'loaded'|'failed'} state
 * @property {string} trigger
 * @property {string} at
 * @property {string} loaded_at
 * @property {boolean} [settings_loaded] only the applied jobs have failed
 * @property {string} job_set_id
 * @property {number} jobs
 * @property {number} reloads
 * @property {number} failures
 * @property {Problem[]} errors
 * @property {Problem[]} warnings
 */

/**
 * @typedef {object} Role
 * @property {boolean} enabled
 * @property {string|null} leader
 * @property {boolean} is_leader
 * @property {boolean} quorate
 * @property {boolean} conflict
 * @property {boolean} [stopping]
 * @property {string} [error]
 */

/**
 * @typedef {object} AgentEvent
 * @property {string} kind
 * @property {string} at
 * @property {string} node
 * @property {string} [job]
 * @property {string} [run_id]
 * @property {string} [trigger]
 * @property {string} [by]
 * @property {number} [pid]
 * @property {boolean} [permanent]
 * @property {string} [retry_at]
 * @property {Run} [run]
 * @property {Missed} [missed]
 * @property {Pause} [pause]
 * @property {Role} [role]
 * @property {{host: string, node_name: string|null, status: PeerStatus, last_error: string|null, stopping?: boolean}} [member]
 * @property {{state: string, trigger: string, by?: string, jobs: number, errors: number, warnings: number}} [reload]
 * @property {number} [lost]
 */

/** @typedef {{name?: string, scope: string, limited?: boolean, proxy?: boolean}} Access what the token of a request allows */

/** @typedef {{stream: 'stdout'|'stderr', line: string, at?: string}} LogLine */
/** @typedef {{run_id: string, node: string, lines: LogLine[]}} RunOutput */

export {};

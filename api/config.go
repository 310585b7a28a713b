package api

import (
	"context"
	"net/http"
)

// The states of the configuration.
const (
	ConfigLoaded = "loaded" // the current files are in effect
	ConfigFailed = "failed" // the newest files have errors, and an older configuration is in effect
)

// ConfigStatus is the response to GET /config/status and POST /reload: the result of the latest attempt
// to load the configuration.
type ConfigStatus struct {
	State string `json:"state"`
	// Trigger is the cause of the latest attempt: start, signal, api, file, check or apply.
	Trigger  string    `json:"trigger"`
	By       string    `json:"by,omitempty"` // who requested it through the API
	At       Instant   `json:"at"`           // the time of the latest attempt
	LoadedAt Instant   `json:"loaded_at"`    // when the active configuration was loaded
	JobSetID string    `json:"job_set_id"`
	Jobs     int       `json:"jobs"`
	Reloads  int       `json:"reloads"`  // successful reloads since the start
	Failures int       `json:"failures"` // failed reloads since the start
	Errors   []Problem `json:"errors"`
	Warnings []Problem `json:"warnings"`
	// SettingsLoaded is set if the applied jobs failed to load but the host's other settings took effect.
	SettingsLoaded bool `json:"settings_loaded,omitempty"`
	// FailedOn names the other nodes whose latest attempt has failed. It needs Client.AllNodes and gossip.
	FailedOn []string `json:"failed_on,omitempty"`
}

// Problem is one error or warning of the configuration.
type Problem struct {
	File    string `json:"file,omitempty"`
	Line    int    `json:"line,omitempty"`   // starts at 1; absent for a problem with the whole file
	Column  int    `json:"column,omitempty"` // from 1, in characters
	Job     string `json:"job,omitempty"`
	Key     string `json:"key,omitempty"`
	Message string `json:"message"`
	Hint    string `json:"hint,omitempty"`   // what to write instead
	Source  string `json:"source,omitempty"` // the line, secrets masked
	// Ignored marks a warning about a crontab, an entry or a setting that is not in effect because of the problem.
	Ignored bool `json:"ignored,omitempty"`
}

// MarshalJSON implements json.Marshaler. Lists are never null.
func (s ConfigStatus) MarshalJSON() ([]byte, error) {
	s.Errors, s.Warnings = orEmpty(s.Errors), orEmpty(s.Warnings)
	type wire ConfigStatus // without methods
	return encode(wire(s))
}

// ConfigStatus returns the result of the latest attempt to load the configuration.
func (c *Client) ConfigStatus(ctx context.Context) (ConfigStatus, error) {
	return get[ConfigStatus](ctx, c, c.scoped("/config/status"))
}

// Reload asks the agent to reload its configuration. Invalid files do not cause an error: the status is
// then ConfigFailed and lists the problems, and the active configuration is unchanged.
func (c *Client) Reload(ctx context.Context) (ConfigStatus, error) {
	return call[ConfigStatus](ctx, c, http.MethodPost, "/reload", nil, http.StatusUnprocessableEntity)
}

// Health is the JSON response to GET /health and GET /ready.
type Health struct {
	OK     bool   `json:"ok"`
	Reason string `json:"reason,omitempty"` // why OK is false
}

// Ready returns the agent's readiness. An agent that is not ready does not cause an error.
func (c *Client) Ready(ctx context.Context) (Health, error) {
	return call[Health](ctx, c, http.MethodGet, "/ready", nil, http.StatusServiceUnavailable)
}

// Definitions is the response to GET /config/jobs: the jobs with which yacron2 plan compares files.
type Definitions struct {
	Node     string  `json:"node"`
	Now      Instant `json:"now"`
	Timezone string  `json:"timezone,omitempty"` // the IANA name of the node's own zone
	// Salt is the hash key for DefinedValue.Sum. It is new in each response.
	Salt string `json:"salt"`
	// Apply is set if the agent has an apply section. Jobs then contains the jobs of the applied version, and
	// HostJobs names the jobs from the host's own files.
	Apply    bool         `json:"apply,omitempty"`
	HostJobs []string     `json:"host_jobs,omitempty"`
	Project  string       `json:"project,omitempty"` // of the applied version
	Jobs     []Definition `json:"jobs"`              // excludes the jobs from the machine's crontabs
	// Members are the nodes that could run a job; absent unless the agent knows the tags of all nodes.
	Members []TaggedNode `json:"members,omitempty"`
	// OlderMembers names the members that had the previous release when they were last heard. They cannot load new keys.
	OlderMembers []string `json:"older_members,omitempty"`
	Alerts       *Alerts  `json:"alerts,omitempty"`
}

// TaggedNode holds the properties of a node that a job's "nodes" selector is matched against.
type TaggedNode struct {
	Name     string   `json:"name"`
	Tags     []string `json:"tags,omitempty"`
	Worker   bool     `json:"worker,omitempty"`
	Confined bool     `json:"confined,omitempty"`
}

// Definition holds a job's configuration values and its pending work.
type Definition struct {
	Name   string         `json:"name"`
	Chain  string         `json:"chain"`          // the first job of its chain, which may be this one
	Values []DefinedValue `json:"values"`         // without built-in defaults
	Next   []Instant      `json:"next,omitempty"` // its next three firings after Definitions.Now
	Work
}

// Work counts a job's pending firings, retries and rounds.
type Work struct {
	Backlog int64 `json:"backlog,omitempty"` // firings that were due and are still to run
	Retries int   `json:"retries,omitempty"`
	Rounds  int   `json:"rounds,omitempty"` // open rounds of its chain in which it has yet to start
}

// DefinedValue is one configuration key of a job.
type DefinedValue struct {
	Key    string `json:"key"`
	Text   string `json:"text"`
	Secret bool   `json:"secret,omitempty"` // Text is masked with ***
	// Sum is a keyed hash that is compared instead of Text. For a secret value, Sum is sent only if the token
	// has at least the operate scope.
	Sum string `json:"sum,omitempty"`
}

// Definitions returns the configuration values of the agent's jobs.
func (c *Client) Definitions(ctx context.Context) (Definitions, error) {
	return get[Definitions](ctx, c, "/config/jobs")
}

// JobDefinition is the response to GET /jobs/{name}/definition.
type JobDefinition struct {
	Name string `json:"name"`
	// File and Line say where the job is written. For a crontab entry, File is the path from the crontabs
	// section, and Line is absent.
	File    string         `json:"file,omitempty"`
	Line    int            `json:"line,omitempty"`
	Version int64          `json:"version,omitempty"` // the applied version; absent for a job from the host's own files
	Values  []DefinedValue `json:"values"`            // without built-in defaults and sums
	// RunsWith is the shell that runs the command on this node, with its options. It is absent if the job does not use a shell.
	RunsWith string `json:"runs_with,omitempty"`
}

// JobDefinition returns all configuration values of one job.
func (c *Client) JobDefinition(ctx context.Context, job string) (JobDefinition, error) {
	return get[JobDefinition](ctx, c, jobPath(job, "definition"))
}

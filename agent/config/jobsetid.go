package config

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// jobSetScheme names the way of computing job-set ids. Nodes with another scheme
// cannot compare ids; it changes whenever the id of an unchanged job would.
const jobSetScheme = "v1"

// plainMaximumDelay stands for an omitted maximumDelay in the job-set ID.
const plainMaximumDelay = 300 * time.Second

// sharedJobs returns the jobs that are not this host's own.
func sharedJobs(jobs []*jobspec.Job) []*jobspec.Job {
	return slices.DeleteFunc(slices.Clone(jobs), func(j *jobspec.Job) bool { return j.Local })
}

// jobSetID returns the fingerprint of the jobs that all nodes share: equal on two nodes if
// their jobs behave alike, and otherwise different, with the exception that canonicalJob describes.
// The order of jobs, the way in which a value was written and where it came from do not matter.
// Secrets and the values of environment variables are not part of it; their sources and names are.
func jobSetID(jobs []*jobspec.Job) string {
	var sums []string
	for job := range canonicalJobs(sharedJobs(jobs)) {
		hash := sha256.New()
		encoder := json.NewEncoder(hash)
		encoder.SetEscapeHTML(false)
		_ = encoder.Encode(job) // strings, numbers and lists of them cannot fail to encode
		sums = append(sums, hex.EncodeToString(hash.Sum(nil)))
	}
	slices.Sort(sums)
	sum := sha256.Sum256([]byte(jobSetScheme + "\n" + strings.Join(sums, "\n")))
	return jobSetScheme + ":" + hex.EncodeToString(sum[:])
}

// canonicalJobs converts jobs. Those that inherit the same variables share the list of their names.
func canonicalJobs(jobs []*jobspec.Job) iter.Seq[canonical] {
	return func(yield func(canonical) bool) {
		var names []string
		for i, j := range jobs {
			if i == 0 || !identical(j.Environment, jobs[i-1].Environment) || !identical(j.Implied.LineNames, jobs[i-1].Implied.LineNames) {
				names = variableNames(j)
			}
			if !yield(canonicalJob(j, names)) {
				return
			}
		}
	}
}

// canonical is the part of a job that the job-set ID covers. Changing its fields, their names or their
// order requires a new jobSetScheme.
type canonical struct {
	Name             string         `json:"name"`
	Line             *string        `json:"line,omitempty"`
	Argv             []string       `json:"argv,omitempty"`
	Shell            string         `json:"shell"`
	Enabled          bool           `json:"enabled"`
	Schedule         string         `json:"schedule"`
	Timezone         string         `json:"timezone"`
	Concurrency      string         `json:"concurrencyPolicy"`
	Cluster          string         `json:"clusterPolicy"`
	CaptureStdout    bool           `json:"captureStdout"`
	CaptureStderr    bool           `json:"captureStderr"`
	SaveLimit        int            `json:"saveLimit"`
	MaxLineLength    int            `json:"maxLineLength"`
	StreamPrefix     string         `json:"streamPrefix"`
	Environment      []string       `json:"environment"` // names, sorted
	User             string         `json:"user"`
	Group            string         `json:"group"`
	WorkingDirectory string         `json:"workingDirectory"`
	StartingDeadline *time.Duration `json:"startingDeadline,string"` // null: the top-level value
	ExecutionTimeout time.Duration  `json:"executionTimeout,string"`
	KillTimeout      time.Duration  `json:"killTimeout,string"`
	FailsWhen        [4]bool        `json:"failsWhen"`
	Retry            canonicalRetry `json:"retry"`

	OnFailure          *canonicalHooks `json:"onFailure"`
	OnPermanentFailure *canonicalHooks `json:"onPermanentFailure"`
	OnSuccess          *canonicalHooks `json:"onSuccess"`
	OnMiss             *canonicalHooks `json:"onMiss"`
	Statsd             *report.Statsd  `json:"statsd"`

	// Optional keys are omitted unless set, so that adding one does not change existing IDs.
	OnMissed            jobspec.OnMissed      `json:"onMissed,omitempty"`
	After               []string              `json:"after,omitempty"`
	TriggerRule         jobspec.TriggerRule   `json:"triggerRule,omitempty"`
	Approval            bool                  `json:"approval,omitempty"`
	RejectSkips         bool                  `json:"rejectSkips,omitempty"`
	Parameters          []canonicalParameter  `json:"parameters,omitempty"`
	Nice                int                   `json:"nice,omitempty"`
	Nodes               []string              `json:"nodes,omitempty"`
	Uses                []history.Limit       `json:"uses,omitempty"`
	MemoryLimit         int64                 `json:"memoryLimit,omitempty"`
	CPULimit            float64               `json:"cpuLimit,omitempty"`
	MissedWithin        time.Duration         `json:"startingDeadlineSeconds,omitempty,string"`
	CatchupJitter       time.Duration         `json:"catchupJitterSeconds,omitempty,string"`
	OnlyIfLastSucceeded bool                  `json:"onlyIfLastSucceeded,omitempty"`
	Healthchecks        string                `json:"healthchecks,omitempty"`
	SLA                 *jobspec.SLA          `json:"sla,omitempty"`
	OnLate              *canonicalHooks       `json:"onLate,omitempty"`
	OnApproval          *canonicalHooks       `json:"onApproval,omitempty"`
	SuccessCodes        []int                 `json:"failsWhen.exceptCodes,omitempty"`
	Splay               time.Duration         `json:"splay,omitempty,string"`
	LostAfter           time.Duration         `json:"lostAfter,omitempty,string"`
	Distribution        election.Distribution `json:"distribution,omitempty"`
	Poll                *jobspec.Poll         `json:"poll,omitempty"`
	RenamedFrom         string                `json:"renamedFrom,omitempty"`
	Labels              map[string]string     `json:"labels,omitempty"`
	Script              string                `json:"script,omitempty"` // the sum of its content; Argv has its path
	Files               string                `json:"files,omitempty"`
	Container           string                `json:"container,omitempty"`
	Image               string                `json:"image,omitempty"`
	Network             string                `json:"network,omitempty"`
	Volumes             []string              `json:"volumes,omitempty"`
	If                  string                `json:"if,omitempty"`
	Finally             string                `json:"finally,omitempty"`
	AlertAfter          time.Duration         `json:"alertAfter,omitempty,string"`
}

type canonicalParameter struct {
	Name, Default, Pattern string
	Values                 []string
	From                   string `json:",omitempty"`
	Required               bool   `json:",omitempty"`
}

type canonicalRetry struct {
	Maximum      int           `json:"maximumRetries"`
	InitialDelay time.Duration `json:"initialDelay,string"`
	MaximumDelay time.Duration `json:"maximumDelay,string"`
	Multiplier   string        `json:"backoffMultiplier"`
	Jitter       string        `json:"jitter"`
	ExceptCodes  []int         `json:"exceptCodes,omitempty"`
	Interrupted  bool          `json:"interrupted,omitempty"`
	Elsewhere    bool          `json:"elsewhere,omitempty"`
}

// variableNames returns the sorted names in a job's environment. The result is never nil.
func variableNames(j *jobspec.Job) []string {
	names := lists.Map(j.Environment, nameOfVariable)
	if written := j.Implied.Names(); written != nil {
		names = append(lists.Map(j.Parameters, func(p jobspec.Parameter) string { return p.Name }), written...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// canonicalJob converts a job. variables are its variableNames, which jobs can share. An omitted key counts with the default
// that it had in 0.10, so that a new default does not change the ID of existing files.
func canonicalJob(j *jobspec.Job, variables []string) canonical {
	c := canonical{
		Name:             j.Name,
		Argv:             j.Command.Argv,
		Shell:            j.Shell,
		Enabled:          j.Enabled || j.DisabledReason != "",
		Timezone:         j.Timezone,
		Concurrency:      string(j.ConcurrencyPolicy),
		Cluster:          j.PolicyName(),
		Splay:            j.Splay,
		Statsd:           j.Statsd,
		CaptureStdout:    j.CaptureStdout && !j.Implied.CaptureStdout,
		CaptureStderr:    j.CaptureStderr,
		SaveLimit:        j.SaveLimit,
		MaxLineLength:    j.MaxLineLength,
		StreamPrefix:     j.StreamPrefix,
		Environment:      variables,
		User:             identityText(j.User),
		Group:            identityText(j.Group),
		WorkingDirectory: j.WorkingDirectory,
		ExecutionTimeout: j.ExecutionTimeout,
		KillTimeout:      j.KillTimeout,
		LostAfter:        j.LostAfter,
		Distribution:     j.Distribution,
		FailsWhen:        [4]bool{j.FailsWhen.ProducesStdout, j.FailsWhen.ProducesStderr || !j.StatesStderrRule, j.FailsWhen.NonzeroReturn, j.FailsWhen.Always},
		SuccessCodes:     j.FailsWhen.ExceptCodes,
		Retry: canonicalRetry{
			Maximum:      j.Retry.Maximum,
			InitialDelay: j.Retry.InitialDelay,
			MaximumDelay: j.Retry.MaximumDelay,
			Multiplier:   number(j.Retry.Multiplier),
			Jitter:       number(j.Retry.Jitter),
			ExceptCodes:  j.Retry.ExceptCodes,
			Interrupted:  j.Retry.Interrupted,
			Elsewhere:    j.Retry.Elsewhere,
		},
	}
	if written := j.Implied.WrittenArgv; written != nil {
		c.Argv = written
	}
	if j.Implied.MaximumDelay {
		c.Retry.MaximumDelay = plainMaximumDelay
	}
	if j.Version != 0 && len(j.Nodes) > 0 {
		c.Environment = nil // only the nodes that run the job read its env_file
	}
	if j.OnMissed != jobspec.MissedSkip {
		c.OnMissed = j.OnMissed
	}
	c.MissedWithin, c.CatchupJitter, c.OnlyIfLastSucceeded = j.MissedWithin, j.CatchupJitter, j.OnlyIfLastSucceeded
	c.Nice, c.MemoryLimit, c.CPULimit = j.Nice, j.MemoryLimit, j.CPULimit
	c.Nodes, c.Uses = slices.Clone(j.Nodes), j.Uses
	slices.Sort(c.Nodes)
	for _, p := range j.Parameters {
		c.Parameters = append(c.Parameters, canonicalParameter{p.Name, p.Default, p.Expression(), p.Values, p.From, p.Required})
	}
	c.Poll, c.Labels = j.Poll, j.Labels
	if written := j.Implied.WrittenLabels; written != nil {
		c.Labels = written
	}
	c.RenamedFrom = j.RenamedFrom
	c.Container, c.Image, c.Network, c.Volumes = j.Container, j.Image, j.Network, j.Volumes
	c.If, c.Finally, c.AlertAfter = j.Condition.Line, j.Cleanup.Line, j.AlertAfter
	if j.Files != nil {
		c.Files = j.Files.Sum
	}
	if j.Script != nil {
		c.Script = j.Files.File(j.Script.Name).Sum
	}
	if len(j.After) > 0 {
		c.After, c.TriggerRule, c.Approval = slices.Sorted(slices.Values(j.After)), j.TriggerRule, j.Approval
		c.RejectSkips, c.OnApproval = j.OnReject == jobspec.RejectSkip, canonicalHook(j.OnApproval)
	}
	if j.SLA != (jobspec.SLA{}) {
		c.SLA, c.OnLate = &j.SLA, canonicalHook(j.OnLate)
	}
	if j.Healthchecks != nil {
		c.Healthchecks = secretSource(j.Healthchecks.URL)
	}
	c.OnFailure, c.OnPermanentFailure = canonicalHook(j.OnFailure), canonicalHook(j.OnPermanentFailure)
	c.OnSuccess, c.OnMiss = canonicalHook(j.OnSuccess), canonicalHook(j.OnMiss)
	if j.Command.Argv == nil {
		c.Line = &j.Command.Line
		if !utf8.ValidString(*c.Line) { // JSON would give all invalid bytes one value; no command has a NUL
			c.Line = new("\x00" + strconv.Quote(*c.Line))
		}
	}
	if j.Schedule != nil {
		c.Schedule = j.Schedule.Canonical()
	}
	if j.OwnDeadline {
		c.StartingDeadline = &j.StartingDeadline
	}
	return c
}

// identityText returns #0 for user 0, and 0 for a user named "0".
func identityText(id *jobspec.Identity) string {
	switch {
	case id == nil:
		return ""
	case id.IsID:
		return "#" + strconv.FormatUint(uint64(id.ID), 10)
	}
	return id.Name
}

// canonicalHooks is the part of a hook that the job-set ID covers. It omits the text of default
// templates and the values of secrets.
type canonicalHooks struct {
	Mail    *canonicalMail    `json:"mail"`
	Sentry  *canonicalSentry  `json:"sentry"`
	Shell   *report.Shell     `json:"shell"`
	Webhook *canonicalWebhook `json:"webhook"`
	// Services contains the settings of the other receivers, by key.
	Services map[string][]string `json:"services,omitempty"`
	Group    time.Duration       `json:"group,omitempty,string"`
}

type canonicalMail struct {
	From, To, Host string
	Port           int
	TLS, StartTLS  bool
	ValidateCerts  bool
	Username       string
	Password       string
	HTML           bool
	Subject, Body  *string
}

type canonicalSentry struct {
	DSN         string
	Body        *string
	Fingerprint []string
	Level       string
	Environment string
	Extra       []report.Extra
	MaxLength   int
}

type canonicalWebhook struct {
	URL         string
	Method      string
	ContentType string
	Headers     []string // names
	Body        *string
	Timeout     time.Duration `json:",string"`
}

func canonicalHook(h *report.Hooks) *canonicalHooks {
	if h == nil || h.CronMail != nil { // Cron mail follows from the variables of a crontab.
		return nil
	}
	c := &canonicalHooks{Shell: h.Shell, Group: h.Group}
	if m := h.Mail; m != nil {
		c.Mail = &canonicalMail{m.From, m.To, m.SMTPHost, m.SMTPPort, m.TLS, m.StartTLS, m.ValidateCerts, m.Username,
			secretSource(m.Password), m.HTML, m.Subject, m.Body}
	}
	if s := h.Sentry; s != nil {
		c.Sentry = &canonicalSentry{secretSource(s.DSN), s.Body, s.Fingerprint, s.Level, s.Environment, s.Extra, s.MaxStringLength}
	}
	if w := h.Webhook; w != nil {
		c.Webhook = &canonicalWebhook{secretSource(w.URL), w.Method, w.ContentType, nil, w.Body, w.Timeout}
		for _, header := range w.Headers {
			c.Webhook.Headers = append(c.Webhook.Headers, header.Name)
		}
	}
	c.Services = make(map[string][]string)
	for name, chat := range map[string]*report.Chat{"slack": h.Slack, "teams": h.Teams, "discord": h.Discord} {
		if chat != nil {
			c.Services[name] = []string{secretSource(chat.URL)}
		}
	}
	for _, source := range h.URLs {
		c.Services["urls"] = append(c.Services["urls"], secretSource(source))
	}
	if n := h.Ntfy; n != nil {
		c.Services["ntfy"] = []string{secretSource(n.URL), secretSource(n.Token)}
	}
	if p := h.PagerDuty; p != nil {
		c.Services["pagerduty"] = []string{secretSource(p.IntegrationKey), p.Severity, p.URL}
	}
	return c
}

// secretSource returns where a secret comes from, without the secret.
func secretSource(s Secret) string {
	switch {
	case s.Value != "":
		return "value"
	case s.FromFile != "":
		return "file:" + s.FromFile
	case s.FromEnvVar != "":
		return "env:" + s.FromEnvVar
	}
	return ""
}

// JobSums are the fingerprints of jobs by name. Two nodes have the same one for a job if and only if it
// behaves alike on both.
type JobSums map[string]string

// Sums returns the fingerprints of the jobs that all nodes share.
func Sums(jobs []*jobspec.Job) JobSums { return AllSums(sharedJobs(jobs)) }

// AllSums is Sums, with this host's own jobs.
func AllSums(jobs []*jobspec.Job) JobSums {
	sums := make(JobSums, len(jobs))
	for job := range canonicalJobs(jobs) {
		sums[job.Name] = fingerprint(job)
	}
	return sums
}

// keySums returns the fingerprint of each key of a job.
func keySums(j *jobspec.Job) map[string]string {
	c := canonicalJob(j, variableNames(j))
	data, _ := json.Marshal(&c) // as in jobSetID, it cannot fail
	keys := make(map[string]json.RawMessage)
	_ = json.Unmarshal(data, &keys)
	sums := make(map[string]string, len(keys))
	for _, key := range slices.Sorted(maps.Keys(keys)) { // the parts of command need a fixed order
		value := keys[key]
		switch key {
		case "line", "argv", "shell":
			key = "command"
		}
		sums[key] += fingerprint(value)
	}
	return sums
}

func fingerprint(value any) string {
	data, _ := json.Marshal(value) // as in keySums, it cannot fail
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:8])
}

// JobDifferences lists how this node's jobs differ from those of the requesting node.
type JobDifferences struct {
	Missing []string                     `json:"missing,omitempty"` // jobs that only the requesting node has
	Extra   []string                     `json:"extra,omitempty"`   // jobs that only this node has
	Changed map[string]map[string]string `json:"changed,omitempty"` // keySums of the local jobs that differ
}

// maxDifferences bounds each part of JobDifferences.
const maxDifferences = 50

// Partial reports whether Missing or Changed may leave out some jobs.
func (d JobDifferences) Partial() bool { return max(len(d.Missing), len(d.Changed)) >= maxDifferences }

// Differ compares the jobs of this node with the fingerprints of another one.
func Differ(jobs []*jobspec.Job, theirs JobSums) JobDifferences {
	var d JobDifferences
	ours := Sums(jobs)
	for _, name := range slices.Sorted(maps.Keys(theirs)) {
		if _, ok := ours[name]; !ok && len(d.Missing) < maxDifferences {
			d.Missing = append(d.Missing, name)
		}
	}
	d.Changed = make(map[string]map[string]string)
	for _, j := range jobs {
		sum, shared := ours[j.Name]
		switch their, known := theirs[j.Name]; {
		case !shared:
		case !known && len(d.Extra) < maxDifferences:
			d.Extra = append(d.Extra, j.Name)
		case known && their != sum && len(d.Changed) < maxDifferences:
			d.Changed[j.Name] = keySums(j)
		}
	}
	return d
}

// ChangedKeys returns the keys in which a job differs from the keySums of another node, sorted.
func ChangedKeys(j *jobspec.Job, theirs map[string]string) []string {
	ours := keySums(j)
	all := maps.Clone(ours)
	maps.Copy(all, theirs)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(key string) bool { return ours[key] == theirs[key] })
}

package config

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/report"
)

// jobSetScheme names the way of computing job-set ids. Nodes with another scheme
// cannot compare ids; it changes whenever the id of an unchanged job would.
const jobSetScheme = "v1"

// sharedJobs returns the jobs that are not from the crontabs of this machine.
func sharedJobs(jobs []*scheduler.Job) []*scheduler.Job {
	return slices.DeleteFunc(slices.Clone(jobs), func(j *scheduler.Job) bool { return j.Crontab != nil })
}

// jobHasher hashes the canonical form of jobs in the background, on all processors.
type jobHasher struct {
	marshal bool // hash what json.Marshal returns, as JobSums do; the job-set ID has no HTML escapes, and a newline
	batches [][][sha256.Size]byte
	running sync.WaitGroup
}

// hashBatch is the number of jobs per goroutine.
const hashBatch = 250

// add begins to hash jobs, which must not change afterwards.
func (h *jobHasher) add(jobs []*scheduler.Job) {
	for batch := range slices.Chunk(jobs, hashBatch) {
		sums := make([][sha256.Size]byte, len(batch))
		h.batches = append(h.batches, sums)
		h.running.Go(func() { hashJobs(batch, sums, h.marshal) })
	}
}

// sums waits for the hashes, and returns them in the order of the jobs.
func (h *jobHasher) sums() [][sha256.Size]byte {
	h.running.Wait()
	return slices.Concat(h.batches...)
}

// hashJobs stores the hash of each job in sums. The names of variables are encoded only once for consecutive
// jobs that share them, and inserted into the JSON of each.
func hashJobs(jobs []*scheduler.Job, sums [][sha256.Size]byte, marshal bool) {
	var text, names bytes.Buffer
	encode := func(to *bytes.Buffer, value any) {
		to.Reset()
		encoder := json.NewEncoder(to)
		encoder.SetEscapeHTML(marshal)
		_ = encoder.Encode(value) // strings, numbers and lists of them cannot fail to encode
		to.Truncate(to.Len() - len("\n"))
	}
	var c canonical // escapes to the heap
	hash := sha256.New()
	for i, j := range jobs {
		if i == 0 || !identical(j.Environment, jobs[i-1].Environment) {
			encode(&names, variableNames(j))
		}
		c = canonicalJob(j, []string{})
		if encode(&text, &c); !marshal {
			text.WriteByte('\n')
		}
		hash.Reset()
		if c.Environment != nil {
			const key = `"environment":` // not in an earlier string, whose quotes are escaped
			hash.Write(text.Next(bytes.Index(text.Bytes(), []byte(key)) + len(key)))
			hash.Write(names.Bytes())
			text.Next(len("[]"))
		}
		hash.Write(text.Bytes())
		hash.Sum(sums[i][:0])
	}
}

// jobSetID returns the fingerprint of the jobs that were added: equal on two nodes if and only if
// their jobs behave alike. The order of jobs, the way in which a value was written
// and where it came from do not matter. Secrets and the values of environment
// variables are not part of it; their sources and names are.
func (h *jobHasher) jobSetID() string {
	sums := h.sums()
	slices.SortFunc(sums, func(a, b [sha256.Size]byte) int { return bytes.Compare(a[:], b[:]) })
	text := slices.Grow([]byte(jobSetScheme+"\n"), len(sums)*(2*sha256.Size+1))
	for i := range sums {
		if i > 0 {
			text = append(text, '\n')
		}
		text = hex.AppendEncode(text, sums[i][:])
	}
	sum := sha256.Sum256(text)
	return jobSetScheme + ":" + hex.EncodeToString(sum[:])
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
	OnMissed            scheduler.OnMissed    `json:"onMissed,omitempty"`
	After               []string              `json:"after,omitempty"`
	TriggerRule         scheduler.TriggerRule `json:"triggerRule,omitempty"`
	Approval            bool                  `json:"approval,omitempty"`
	RejectSkips         bool                  `json:"rejectSkips,omitempty"`
	Parameters          []canonicalParameter  `json:"parameters,omitempty"`
	Nice                int                   `json:"nice,omitempty"`
	Nodes               []string              `json:"nodes,omitempty"`
	Uses                []scheduler.Limit     `json:"uses,omitempty"`
	MemoryLimit         int64                 `json:"memoryLimit,omitempty"`
	CPULimit            float64               `json:"cpuLimit,omitempty"`
	MissedWithin        time.Duration         `json:"startingDeadlineSeconds,omitempty,string"`
	CatchupJitter       time.Duration         `json:"catchupJitterSeconds,omitempty,string"`
	OnlyIfLastSucceeded bool                  `json:"onlyIfLastSucceeded,omitempty"`
	Healthchecks        string                `json:"healthchecks,omitempty"`
	SLA                 *scheduler.SLA        `json:"sla,omitempty"`
	OnLate              *canonicalHooks       `json:"onLate,omitempty"`
	OnApproval          *canonicalHooks       `json:"onApproval,omitempty"`
}

type canonicalParameter struct {
	Name, Default, Pattern string
	Values                 []string
}

type canonicalRetry struct {
	Maximum      int           `json:"maximumRetries"`
	InitialDelay time.Duration `json:"initialDelay,string"`
	MaximumDelay time.Duration `json:"maximumDelay,string"`
	Multiplier   string        `json:"backoffMultiplier"`
	Jitter       string        `json:"jitter"`
}

// variableNames returns the sorted names in a job's environment. The result is never nil.
func variableNames(j *scheduler.Job) []string {
	names := lists.Map(j.Environment, func(v scheduler.EnvVar) string { return v.Key })
	slices.Sort(names)
	return names
}

// canonicalJob converts a job. variables are its variableNames, which jobs can share.
func canonicalJob(j *scheduler.Job, variables []string) canonical {
	c := canonical{
		Name:             j.Name,
		Argv:             j.Command.Argv,
		Shell:            j.Shell,
		Enabled:          j.Enabled || j.DisabledReason != "",
		Timezone:         j.Timezone,
		Concurrency:      string(j.ConcurrencyPolicy),
		Cluster:          string(j.ClusterPolicy),
		Statsd:           j.Statsd,
		CaptureStdout:    j.CaptureStdout,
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
		FailsWhen:        [4]bool{j.FailsWhen.ProducesStdout, j.FailsWhen.ProducesStderr, j.FailsWhen.NonzeroReturn, j.FailsWhen.Always},
		Retry: canonicalRetry{
			Maximum:      j.Retry.Maximum,
			InitialDelay: j.Retry.InitialDelay,
			MaximumDelay: j.Retry.MaximumDelay,
			Multiplier:   number(j.Retry.Multiplier),
			Jitter:       number(j.Retry.Jitter),
		},
	}
	if j.Version != 0 && len(j.Nodes) > 0 {
		c.Environment = nil // only the nodes that run the job read its env_file
	}
	if j.OnMissed != scheduler.MissedSkip {
		c.OnMissed = j.OnMissed
	}
	c.MissedWithin, c.CatchupJitter, c.OnlyIfLastSucceeded = j.MissedWithin, j.CatchupJitter, j.OnlyIfLastSucceeded
	c.Nice, c.MemoryLimit, c.CPULimit = j.Nice, j.MemoryLimit, j.CPULimit
	c.Nodes, c.Uses = slices.Clone(j.Nodes), j.Uses
	slices.Sort(c.Nodes)
	for _, p := range j.Parameters {
		c.Parameters = append(c.Parameters, canonicalParameter{p.Name, p.Default, p.Expression(), p.Values})
	}
	if len(j.After) > 0 {
		c.After, c.TriggerRule, c.Approval = slices.Sorted(slices.Values(j.After)), j.TriggerRule, j.Approval
		c.RejectSkips, c.OnApproval = j.OnReject == scheduler.RejectSkip, canonicalHook(j.OnApproval)
	}
	if j.SLA != (scheduler.SLA{}) {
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
func identityText(id *scheduler.Identity) string {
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
	if h == nil {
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
func Sums(jobs []*scheduler.Job) JobSums { return AllSums(sharedJobs(jobs)) }

// AllSums is Sums, with the jobs of this machine's crontabs.
func AllSums(jobs []*scheduler.Job) JobSums {
	sums := make(JobSums, len(jobs))
	h := jobHasher{marshal: true}
	h.add(jobs)
	for i, sum := range h.sums() {
		sums[jobs[i].Name] = hex.EncodeToString(sum[:8])
	}
	return sums
}

// keySums returns the fingerprint of each key of a job.
func keySums(j *scheduler.Job) map[string]string {
	c := canonicalJob(j, variableNames(j))
	data, _ := json.Marshal(&c) // as in hashJobs, it cannot fail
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

// Differ compares the jobs of this node with the fingerprints of another one.
func Differ(jobs []*scheduler.Job, theirs JobSums) JobDifferences {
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
func ChangedKeys(j *scheduler.Job, theirs map[string]string) []string {
	ours := keySums(j)
	all := maps.Clone(ours)
	maps.Copy(all, theirs)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(key string) bool { return ours[key] == theirs[key] })
}

package api

// Alerts describes the sections onProblem and heartbeat of an agent, for yacron2 plan.
type Alerts struct {
	// Sections lists a host's own section before the applied section with the same key, which takes precedence.
	Sections []AlertSection `json:"sections,omitempty"`
	// Jobs lists the jobs of all hosts that routes can select. Equal jobs of other hosts appear once.
	Jobs []LabelledJob `json:"jobs,omitempty"`
}

// AlertSection is an onProblem or heartbeat section.
type AlertSection struct {
	Key     string         `json:"key"` // onProblem or heartbeat
	Applied bool           `json:"applied,omitempty"`
	Values  []DefinedValue `json:"values"` // without built-in defaults
	Routes  []Route        `json:"routes,omitempty"`
}

// Route says which jobs a route of onProblem selects.
type Route struct {
	Name   string            `json:"name"`
	Jobs   []string          `json:"jobs,omitempty"` // patterns of names
	Labels map[string]string `json:"labels,omitempty"`
}

// LabelledJob holds the properties of a job by which a Route selects it.
type LabelledJob struct {
	Name   string            `json:"name"`
	Labels map[string]string `json:"labels,omitempty"`
	// Remote is set for a Local job or a crontab entry of a different host.
	Remote bool `json:"remote,omitempty"`
}

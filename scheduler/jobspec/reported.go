package jobspec

// Reported says which events of a job its own hooks report, so that the default mail about problems need not repeat
// them. The JSON form is stored.
type Reported struct {
	Failures bool `json:"failures,omitempty"` // failed and lost runs
	Output   bool `json:"output,omitempty"`   // the runs that print something, through cron mail
	Misses   bool `json:"misses,omitempty"`
	Limits   bool `json:"limits,omitempty"` // exceeded limits of the sla
}

package apply

// This file contains what only version 0.10 needs. The next release can delete it.

// dryRunFlag is part of a Reply. Without the flag, version 0.10 warns that the node has not checked a dry run.
type dryRunFlag struct {
	DryRun bool `json:"dry_run,omitempty"`
}

func (r Reply) confirmingDryRun() Reply {
	r.DryRun = true
	return r
}

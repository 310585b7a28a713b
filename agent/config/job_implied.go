package config

import "github.com/yacron2/yacron2/agent/config/tree"

// impliedDefaults adjusts the defaults that would otherwise undo a setting of the job.
func (b *jobBuilder) impliedDefaults() {
	j := b.job
	if _, isStated := parseBool(b.all.Str("captureStdout")); !isStated && j.FailsWhen.ProducesStdout {
		j.CaptureStdout, j.Implied.CaptureStdout = true, true
	}
	hasMaximum := b.all.Get("onFailure").Get("retry").Str("maximumDelay") != ""
	if r := &j.Retry; !hasMaximum && r.InitialDelay > r.MaximumDelay {
		r.MaximumDelay, j.Implied.MaximumDelay = r.InitialDelay, true
	}
}

// noteUncapturedRules notes the rules about a stream that the job explicitly does not capture.
func (b *jobBuilder) noteUncapturedRules() {
	note := func(rule, capture string) {
		n := b.all.Get("failsWhen").Get(rule)
		b.Note(n.Pos, "failsWhen."+rule, tree.Spell(n, rule)+" has no effect, because "+tree.Spell(n, capture)+" is false", "remove one of the keys")
	}
	if b.job.FailsWhen.ProducesStdout && !b.job.CaptureStdout {
		note("producesStdout", "captureStdout")
	}
	if b.job.FailsWhen.ProducesStderr && !b.job.CaptureStderr {
		note("producesStderr", "captureStderr")
	}
}

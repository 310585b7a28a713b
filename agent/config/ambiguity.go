package config

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
)

// An ambiguity is a setting that has two plausible readings, such as a schedule whose six fields may begin with the
// seconds or end with the year. The loader always uses the same reading, so that no job changes its times. An ambiguity
// is an error wherever a person can correct the file before it takes effect: see Sources.RefuseAmbiguous.
type ambiguity struct {
	at                 tree.Pos
	key, message, hint string // the hint says what to write for each reading
	// owner and value identify the ambiguity from one load to the next. They do not depend on line numbers, so that
	// an edit of a different part of the file does not make the ambiguity new.
	owner, value string
}

// Ambiguities are the ambiguous settings that a load has accepted.
type Ambiguities struct {
	first Diagnostic
	sums  map[[sha256.Size]byte]bool
}

// Summary returns the first ambiguous setting, and the number of settings. A setting in defaults counts once for each
// job that inherits it.
func (a Ambiguities) Summary() (first Diagnostic, count int) { return a.first, len(a.sums) }

// ambiguityRule decides whether an ambiguity is an error.
type ambiguityRule struct {
	refuses  bool
	inEffect Ambiguities // of Sources.Previous
	accepted *Ambiguities
}

// mark reports an ambiguity as an error, or accepts it with a warning.
func (r ambiguityRule) mark(out *collector, a ambiguity) {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", a.owner, a.message, a.value))
	// A node cannot tell a rollback from a new version, and must load the version on which the cluster has agreed.
	signed := a.at.Src != nil && bundleOf(a.at.Src) != nil && bundleOf(a.at.Src).dirs == nil
	if r.refuses && !signed && !r.inEffect.sums[sum] {
		out.Fail(a.at, a.key, a.message, a.hint)
		out.ambiguous++
		return
	}
	out.Warn(a.at, a.key, a.message, a.hint)
	if r.accepted.sums == nil {
		r.accepted.sums = map[[sha256.Size]byte]bool{}
		r.accepted.first = Diagnostic{Severity: Warning, Line: int(a.at.Line), Job: out.InJob, Key: a.key, Message: a.message, Hint: a.hint}
		if a.at.Src != nil {
			r.accepted.first.File = a.at.Src.Name
		}
	}
	r.accepted.sums[sum] = true
}

// ambiguous marks a value of the job.
func (b *jobBuilder) ambiguous(n *tree.Node, key, message, hint string) {
	b.ambiguities.mark(b.collector, ambiguity{at: n.Pos, key: key, message: message, hint: hint, owner: b.job.Name, value: contentOf(n)})
}

// contentOf returns the keys and values of a node, without their positions.
func contentOf(n *tree.Node) string {
	var text strings.Builder
	n.Each(func(n *tree.Node) bool {
		text.WriteString(strconv.Quote(n.Text))
		for _, e := range n.Entries {
			text.WriteString(e.Key + ":")
		}
		return true
	})
	return text.String()
}

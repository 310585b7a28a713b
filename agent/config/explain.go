package config

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/sensitive"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Origin is where a value was written. It is zero for built-in values.
type Origin struct {
	File string `json:"file,omitempty"`
	Line int    `json:"line,omitempty"`
}

// String returns file:line, or "built in".
func (o Origin) String() string {
	if o.File == "" {
		return "built in"
	}
	return o.File + ":" + strconv.Itoa(o.Line)
}

// Value is one effective value and where it came from.
type Value struct {
	Key    string `json:"key"`  // path below the job or section, e.g. onFailure.retry.jitter
	Text   string `json:"text"` // as written; "***" for secrets and what may be one
	Hidden bool   `json:"hidden,omitempty"`
	Origin Origin `json:"origin"`
}

// JobValues are the effective values of one job.
type JobValues struct {
	Name   string  `json:"name"`
	Values []Value `json:"values"`
}

// Explanation is the whole effective configuration, value by value, without secrets.
type Explanation struct {
	Settings []Value     `json:"settings"` // everything but the jobs
	Jobs     []JobValues `json:"jobs"`
}

// explainer walks merged trees along the schema.
type explainer struct {
	values []Value
	skip   map[string]bool // paths that do not apply

	derived map[string]string // by path: the defaults that depend on other keys
}

// explain lists the values of a configuration: those of the jobs, whose raw forms are given,
// and of the top-level keys.
func explain(cfg *Config, jobs []rawJob, top *tree.Node) *Explanation {
	x := explainer{}
	if cfg.Cluster != nil && cfg.Cluster.Gossip == nil {
		x.skip = map[string]bool{"cluster.interval": true, "cluster.driftAfter": true, "cluster.verifyPeerNames": true, "cluster.electLeader": true}
	} else if cfg.Cluster.HasRoster() {
		x.skip = map[string]bool{"cluster.verifyPeerNames": true, "cluster.electLeader": true}
	}
	walk("", fileKeys.without("include", "defaults", "jobs"), top, x.value)
	all := &Explanation{Settings: x.values}
	keys := jobKeys.without("name")
	for i := range jobs {
		x := explainer{derived: derivedDefaults(cfg.Jobs[i])}
		n := jobs[i].settings(nil)
		if deadline := top.Find("startingDeadline"); deadline != nil && n.Get("startingDeadline") == nil {
			n = &tree.Node{Kind: tree.Mapping, Entries: append(slices.Clip(n.Entries), *deadline)}
		}
		walk("", keys, n, hiding(secretDefaults(cfg.Jobs[i]), x.value))
		if shell := cfg.Jobs[i].ShellText(); shell != "" {
			x.add("(runs with)", nil, shell, false)
		}
		all.Jobs = append(all.Jobs, JobValues{Name: cfg.Jobs[i].Name, Values: x.values})
	}
	return all
}

// derivedDefaults returns the values of those keys of a job whose default depends on other keys.
func derivedDefaults(j *jobspec.Job) map[string]string {
	derived := map[string]string{
		"captureStdout":            strconv.FormatBool(j.CaptureStdout),
		"failsWhen.producesStderr": strconv.FormatBool(j.FailureRules().ProducesStderr),
	}
	if j.Implied.MaximumDelay {
		derived["onFailure.retry.maximumDelay"] = strconv.FormatFloat(j.Retry.MaximumDelay.Seconds(), 'f', -1, 64)
	}
	return derived
}

func (x *explainer) add(path string, n *tree.Node, text string, hidden bool) {
	v := Value{Key: path, Text: sensitive.WithoutLogin(text), Hidden: hidden}
	if hidden {
		v.Text = diag.Masked
	}
	if n != nil && n.Src != nil {
		v.Origin = Origin{n.Src.Name, int(n.Line)}
	}
	x.values = append(x.values, v)
}

// value is the visitor of walk. It lists a scalar, or the default of an absent key.
func (x *explainer) value(path string, f *field, n *tree.Node) (descend bool) {
	switch {
	case x.skip[path]:
	case n == nil && strings.HasPrefix(path, "crontabs.overrides["): // an override has no defaults
	case n == nil && f.shownDefault() != nil:
		x.add(path, nil, cmp.Or(x.derived[path], *f.fallback), false)
	case n.Is(tree.Scalar):
		x.add(path, n, n.Text, f.sensitive)
	default:
		return n != nil || f.implied
	}
	return false
}

// secretFlag is the key secret of a variable once it is known to be a boolean. The schema hides that key, because
// an invalid value is probably the secret itself.
var secretFlag = boolean("secret")

// visitor is the function that walk calls for each value.
type visitor func(path string, f *field, n *tree.Node) (descend bool)

// hiding returns a visitor that passes on the texts at some paths as secrets.
func hiding(paths map[string]bool, visit visitor) visitor {
	return func(path string, f *field, n *tree.Node) bool {
		if paths[path] {
			f = text(f.name).hide()
		}
		return visit(path, f, n)
	}
}

// walk visits a value and, if visit returns true, the values below it. It visits the keys of the schema in their
// order, with a nil node if they are absent. Variables have their name in the path.
func walk(path string, f *field, n *tree.Node, visit visitor) {
	switch form := f.compound(); {
	case !visit(path, f, n):
	case f.pairs:
		for _, item := range n.Items {
			name := path + "." + item.Str("key")
			visit(name, f.elem.key("value"), item.Get("value"))
			visit(name+".fromEnvVar", f.elem.key("fromEnvVar"), item.Get("fromEnvVar"))
			visit(name+".default", f.elem.key("default"), item.Get("default"))
			visit(name+".fromFile", f.elem.key("fromFile"), item.Get("fromFile"))
			visit(name+".secret", secretFlag, item.Get("secret"))
		}
	case n.Is(tree.List):
		for i, item := range n.Items {
			walk(path+"["+strconv.Itoa(i)+"]", f.listElem(), item, visit)
		}
	case form.keys != nil:
		for _, k := range form.keys {
			walk(strings.TrimPrefix(path+"."+k.name, "."), k, n.Get(k.name), visit)
		}
	default:
		for _, e := range n.Entries {
			isURL := strings.Contains(strings.ToLower(e.Key), "url") // as for a receiver, its path may be a token
			walk(path+"."+e.Key, &field{kind: anyKind, sensitive: f.sensitive || isURL || sensitive.Name(e.Key)}, e.Value, visit)
		}
	}
}

// fileLine returns file:line.
func fileLine(at tree.Pos) string { return Origin{at.Src.Name, int(at.Line)}.String() }

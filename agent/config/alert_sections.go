package config

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/sensitive"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// alertKeys are the sections that both a host and the applied files can have. The applied section takes precedence.
var alertKeys = []string{"onProblem", "heartbeat"}

// AlertSection describes an onProblem or heartbeat section as it is written.
type AlertSection struct {
	Key      string // onProblem or heartbeat
	Applied  bool
	Settings []Setting // as in Definition, with the full path as the key
	Routes   []Route   // without their receivers
	Except   []string

	// Sum covers the settings except for the secrets and their sources, which may differ between nodes.
	Sum []byte
	// SecretSum covers the values of the secrets. It must be salted before it leaves the node. It is nil outside a
	// cluster, and if an applied secret is not readable.
	SecretSum []byte
}

// AlertSections lists a host's own section before the applied section with the same key.
type AlertSections []AlertSection

// Effective returns the section with a key that takes precedence, or the zero value.
func (all AlertSections) Effective(key string) AlertSection {
	for _, s := range slices.Backward(all) {
		if s.Key == key {
			return s
		}
	}
	return AlertSection{}
}

// Overridden returns the keys of the host's own sections that an applied section replaces.
func (all AlertSections) Overridden() (keys []string) {
	for _, s := range all {
		if !s.Applied && all.Effective(s.Key).Applied {
			keys = append(keys, s.Key)
		}
	}
	return keys
}

// applied returns the sections of the applied files.
func (all AlertSections) applied() AlertSections {
	return slices.DeleteFunc(slices.Clone(all), func(s AlertSection) bool { return !s.Applied })
}

func isApplied(e *tree.Entry) bool { return e != nil && e.Pos.Src != nil && bundleOf(e.Pos.Src) != nil }

// overrides reports whether the top-level entry e replaces an earlier entry with the same key.
func overrides(e, earlier *tree.Entry) bool {
	return slices.Contains(alertKeys, e.Key) && isApplied(e) && !isApplied(earlier)
}

// describeAlerts returns all sections for alerts, including those that are overridden. It returns nil after errors,
// because the sections may then be malformed.
func (l *loader) describeAlerts(all *tree.Node) (sections AlertSections) {
	if l.ErrorCount() > l.ambiguous {
		return nil
	}
	for _, e := range slices.Concat(l.overridden, all.Entries) {
		if slices.Contains(alertKeys, e.Key) && e.Value.Is(tree.Mapping) {
			sections = append(sections, describeAlert(&e))
		}
	}
	return sections
}

func describeAlert(e *tree.Entry) AlertSection {
	s := AlertSection{Key: e.Key, Applied: isApplied(e), Except: texts(e.Value.Get("except").Elements())}
	quiet := &decoder{collector: newCollector()} // readRoutes reports the errors of the section that is in effect
	for _, route := range e.Value.Get("routes").Elements() {
		s.Routes = append(s.Routes, routeSelection(quiet, route, ""))
	}
	s.Settings = alertSettings(e, true)

	sum := sha256.New()
	settings := alertSettings(e, false)
	slices.SortFunc(settings, func(a, b Setting) int { return cmp.Compare(a.Key, b.Key) })
	for _, setting := range settings {
		fmt.Fprintf(sum, "%q %q\n", setting.Key, cmp.Or(setting.meaning, setting.Text))
	}
	s.Sum = sum.Sum(nil)
	return s
}

// alertSettings lists the keys of a section. Without sources, a secret appears only with its key.
func alertSettings(e *tree.Entry, sources bool) []Setting {
	d := Definition{Job: &jobspec.Job{}}
	walkAlert(e, func(path string, f *field, n *tree.Node) bool {
		switch {
		case n == nil:
		case f.kind == secretKind && !sources:
			d.add(path, "", false)
			return false
		case path == "onProblem.routes": // Their order matters.
			var names []string
			for _, route := range n.Elements() {
				names = append(names, route.Str("name"))
			}
			d.add(path, listText(names), false)
			return true
		case strings.HasSuffix(path, "].name"):
			return false
		}
		return d.addValue(path, f, n)
	})
	if len(d.Settings) == 0 {
		d.add(e.Key, "{}", false)
	}
	return d.Settings
}

// walkAlert is walk for a section that has passed the checker. A path contains the name of a route instead of its index,
// so that a new route does not change the keys of the other routes.
func walkAlert(e *tree.Entry, visit visitor) {
	walk(e.Key, fileKeys.key(e.Key), e.Value, func(path string, f *field, n *tree.Node) bool {
		if !visit(path, f, n) {
			return false
		}
		if path != "onProblem.routes" {
			return true
		}
		for _, route := range n.Elements() {
			walk(path+"["+route.Str("name")+"]", f.listElem(), route, visit)
		}
		return false
	})
}

// readAlertSecrets sets the SecretSum of the sections in effect, and reports the applied secrets that this node cannot
// read. Such a secret fails only a trial, because it must not keep the node from loading the jobs.
func (l *loader) readAlertSecrets(all *tree.Node) {
	for i := range l.cfg.Alerts {
		s := &l.cfg.Alerts[i]
		if e := all.Find(s.Key); e != nil && isApplied(e) == s.Applied && (s.Applied || l.cfg.Cluster != nil) {
			s.SecretSum = l.secretSum(e)
		}
	}
}

func (l *loader) secretSum(e *tree.Entry) []byte {
	sum, complete := sha256.New(), true
	walkAsWritten(e, func(_, written string, f *field, n *tree.Node) bool {
		if n == nil || f.kind != secretKind {
			return n != nil
		}
		value, err := secretOf(n).ResolveForReport()
		if err != nil && isApplied(e) && secretOf(n).IsSet() {
			complete = false
			l.unreadableSecret(n, written, err)
		}
		fmt.Fprintf(sum, "%q\n", value)
		return false
	})
	if !complete {
		return nil
	}
	return sum.Sum(nil)
}

func (l *loader) unreadableSecret(n *tree.Node, key string, err error) {
	d := Diagnostic{Severity: Warning, Key: key, Ignored: true, Message: "cannot read the secret of " + key + ": " + err.Error(), Hint: "provide it on each voter"}
	if l.sources.Trial {
		d.Severity, d.Ignored = Error, false
	}
	l.Add(n.Pos, d)
}

// addAlertSection checks the top-level entry notify, onProblem or heartbeat, whose field is k, and adds it to a file.
func (r *fileReader) addAlertSection(f *file, c checker, e tree.Entry, k *field) {
	secretAt := infoOf(f.src).secretAt
	valid := c.check(e.Value, k)
	e.Value = c.withLongKeys(e.Value, k)
	if k.long != nil {
		e = longEntry(e, k)
	}
	if bundleOf(f.src) != nil {
		if valid {
			r.refuseWrittenSecrets(&e)
		}
		infoOf(f.src).secretAt = secretAt // The errors replace the warning about a secret.
	}
	f.sections = append(f.sections, e)
}

// refuseDuplicate reports a top-level entry whose key an earlier entry has, perhaps in a different spelling.
func (l *loader) refuseDuplicate(e, first *tree.Entry) {
	if e.Value.IsShort() == first.Value.IsShort() {
		l.Fail(e.Pos, e.Key, "duplicate key "+tree.Spell(e.Value, e.Key)+", first defined at "+fileLine(first.Pos), "keep one of the two")
		return
	}
	hint := "move notify into the section: onProblem: {notify: ...}"
	if e.Pos.Src.Dialect == tree.HCL {
		hint = "move notify into the section: on_problem { notify = ... }"
	}
	l.Fail(e.Pos, e.Key, tree.Spell(e.Value, e.Key)+" cannot be combined with "+tree.Spell(first.Value, e.Key)+" at "+fileLine(first.Pos), hint)
}

// walkAsWritten is walkAlert for messages. visit also gets the path of a value as the file has it.
func walkAsWritten(e *tree.Entry, visit func(path, written string, f *field, n *tree.Node) bool) {
	var receivers *tree.Node // the value of report that is being visited
	walkAlert(e, func(path string, f *field, n *tree.Node) bool {
		if f == reportKeys {
			receivers = n
		}
		written := path
		if receivers.IsShort() {
			written = withNotify(written)
		}
		if receivers.IsShort() && receivers.ShortValue {
			written = strings.Replace(written, ".notify.urls", ".notify", 1)
		}
		if e.Value.IsShort() {
			written = strings.TrimPrefix(written, "onProblem.")
		}
		return visit(path, written, f, n)
	})
}

// refuseWrittenSecrets reports the secrets that are written in an applied section, which has passed the checker.
func (r *fileReader) refuseWrittenSecrets(e *tree.Entry) {
	walkAsWritten(e, func(path, written string, f *field, n *tree.Node) bool {
		if n == nil {
			return false
		}
		hint := "keep this section in the voters' own files, or use a shell report that reads the secret from a file"
		switch {
		case f.kind == secretKind && n.Str("value") != "":
			hint = "put the secret into a file on each voter, and use " + tree.Spell(n, "fromFile") + " or " + tree.Spell(n, "fromEnvVar")
		case !n.Is(tree.Scalar) || !isWrittenSecret(path, n.Text):
			return true
		}
		r.Add(n.Pos, Diagnostic{Severity: Error, Key: path, Hint: hint, HideLine: true,
			Message: written + " contains a secret, and every member of the cluster receives the applied files"})
		return false
	})
}

// isWrittenSecret reports whether the value of a key that is not declared as a secret contains credentials.
func isWrittenSecret(path, value string) bool {
	switch {
	case strings.Contains(path, ".webhook.headers.") && sensitive.Header(lastKey(path)):
		return value != ""
	case strings.Contains(path, ".sentry.extra."):
		return len(sensitive.ClearParts(lastKey(path), value)) > 0
	}
	return sensitive.WithoutLogin(value) != value
}

package config

import (
	"slices"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// overridableKeys are the job keys that crontabs.overrides can set.
var overridableKeys = jobKeys.only("description", "labels", "uses", "concurrencyPolicy", "executionTimeout", "failsWhen", "sla")

// overrideKeys is one item of crontabs.overrides.
var overrideKeys = object("", append([]*field{
	listOf("jobs", text("")).need().limits("`*` matches any text").doc("the names of the entries to change"),
}, overridableKeys.keys...)...)

// maxOverridePatterns limits the patterns of all overrides together, because each is compared with every entry.
const maxOverridePatterns = 1000

// override is one item of crontabs.overrides.
type override struct {
	patterns []*tree.Node
	settings *tree.Node // a mapping with overridableKeys
}

// applyOverrides applies crontabs.overrides to the entries, which must have their final names.
func (m *machineCrontabs) applyOverrides(section *tree.Node) {
	overrides := m.readOverrides(section)
	if len(overrides) == 0 || m.ErrorCount() > 0 { // an invalid value would be reported again for each entry
		return
	}
	settings := map[string]*tree.Node{} // by job name
	for _, entry := range m.jobs {
		settings[entry.job.Name] = nil
	}
	for _, o := range overrides {
		for _, pattern := range o.patterns {
			m.mergeIntoMatches(settings, pattern, o.settings)
		}
	}

	m.cfg.overrides = map[string][]Setting{}
	for _, entry := range m.jobs {
		if own := settings[entry.job.Name]; own != nil {
			m.override(entry, own)
			m.cfg.overrides[entry.job.Name] = overriddenSettings(entry.job, own)
		}
	}
}

// readOverrides reads and checks the items of crontabs.overrides.
func (m *machineCrontabs) readOverrides(section *tree.Node) (overrides []override) {
	patternCount := 0
	for _, item := range section.Elements() {
		patterns := item.Get("jobs")
		if !patterns.Is(tree.List) {
			continue // The checker has reported the item.
		}
		if len(patterns.Items) == 0 {
			m.Fail(patterns.Pos, "crontabs.overrides.jobs", "jobs is an empty list", `list the names of entries, or "*" for all entries`)
		}
		patternCount += len(patterns.Items)
		if patternCount > maxOverridePatterns {
			m.Fail(patterns.Pos, "crontabs.overrides.jobs", "the overrides have more than 1,000 patterns in total", "use * to match several entries")
			return nil
		}

		settings := item.Clone()
		settings.Entries = slices.DeleteFunc(settings.Entries, func(e tree.Entry) bool { return overridableKeys.key(e.Key) == nil })
		m.checkOverride(settings)
		overrides = append(overrides, override{patterns.Items, settings})
	}
	return overrides
}

// checkOverride checks the values of an override even if it matches no entry. Otherwise a later edit of a crontab
// could make the whole configuration invalid.
func (m *machineCrontabs) checkOverride(settings *tree.Node) {
	sample := new(m.defaultJob)
	sample.Local = true
	m.override(rawJob{own: tree.MappingOf(settings.Pos), job: sample}, settings)

	stderr := settings.Get("failsWhen").Get("producesStderr")
	if enabled, _ := parseBool(textOr(stderr, "")); enabled {
		m.Warn(stderr.Pos, "crontabs.overrides.failsWhen.producesStderr",
			tree.Spell(stderr, "producesStderr")+" has no effect: as in cron, the standard error of an entry is part of its standard output",
			"to treat any output as a failure, set "+tree.Spell(stderr, "producesStdout"))
	}
}

// mergeIntoMatches merges the settings of an override into the settings of each entry that matches a pattern.
func (m *machineCrontabs) mergeIntoMatches(byName map[string]*tree.Node, pattern, settings *tree.Node) {
	matched := false
	for name, earlier := range byName {
		if jobset.Match(pattern.Text, name) {
			byName[name] = merged(earlier, settings, overridableKeys)
			matched = true
		}
	}
	if !matched {
		hint := suggest(m.collector, pattern.Text, byName, "entries are named FILE:PROGRAM; yacron2 config show lists them")
		m.Note(pattern.Pos, "crontabs.overrides.jobs", diag.Quote(pattern.Text)+" does not match any entry in the machine's crontabs", hint)
	}
}

// override adds settings to an entry that has already been built.
func (m *machineCrontabs) override(entry rawJob, settings *tree.Node) {
	b := &jobBuilder{m.jobReader, &entry, settings}
	b.readKeys()
	b.uses()
	b.noteBackground()
	for _, e := range settings.Entries {
		entry.own.Set(e) // for config show
	}
}

// overriddenSettings lists the overridden keys of an entry for its Definition.
func overriddenSettings(job *jobspec.Job, settings *tree.Node) []Setting {
	d := Definition{Job: job}
	walk("", overridableKeys, settings, d.addValue)
	return d.Settings
}

package config

import (
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/scheduler"
)

// Bounds of shared limits.
const (
	maxLimits    = 1000 // in one configuration
	maxSlots     = 100
	maxLimitName = 32 // bytes
	maxUses      = 8  // of one job
)

var limitName = lazyRegexp(`^[A-Za-z0-9][A-Za-z0-9_.-]*$`)

// sharedLimit is one entry of a section `limits`.
type sharedLimit struct {
	slots int
	at    pos
}

// addLimits adds the section `limits` of one file to those of the files before it.
func (l *loader) addLimits(section *node) {
	for _, e := range section.entries {
		key := "limits." + e.key
		if first, ok := l.limits[e.key]; ok {
			l.fail(e.pos, key, "duplicate limit "+quote(e.key)+", first defined at "+place(first.at), "keep one of the two")
			continue
		}
		if len(l.limits) == maxLimits {
			l.fail(e.pos, "limits", "the configuration has more than "+strconv.Itoa(maxLimits)+" limits", "remove some of them")
			return
		}
		if len(e.key) > maxLimitName || !limitName().MatchString(e.key) {
			l.fail(e.pos, "limits", quote(e.key)+" is not a valid name for a limit",
				"use 1 to "+strconv.Itoa(maxLimitName)+" of the characters A-Z a-z 0-9 _ . -, and begin with a letter or digit")
			continue
		}
		slots, _ := intOf(e.value)
		if e.value.kind == scalar && !e.value.bad && (slots < 1 || slots > maxSlots) {
			l.fail(e.value.pos, key, "the limit "+e.key+" must be 1 to "+strconv.Itoa(maxSlots)+", not "+quote(e.value.text),
				"write how many jobs may use it at a time")
		}
		l.limits[e.key] = sharedLimit{slots, e.pos}
	}
}

// uses resolves the limits that the job names. An approval runs no command and needs no slot.
func (b *jobBuilder) uses() {
	n := b.all.get("uses")
	switch {
	case n == nil || len(n.items) == 0 || b.job.Approval:
		return
	case len(n.items) > maxUses:
		b.fail(n.pos, "uses", "a job can use at most "+strconv.Itoa(maxUses)+" limits", "remove some of them")
		return
	case b.leaseBackend != "":
		b.fail(n.pos, "uses", "uses needs the gossip backend, not "+b.leaseBackend, "remove the key, or set cluster.backend to gossip")
	}
	for _, item := range n.items {
		limit, known := b.limits[item.text]
		use := scheduler.Limit{Name: item.text, Slots: limit.slots}
		switch {
		case item.kind != scalar || item.bad:
		case !known:
			b.fail(item.pos, "uses", "unknown limit "+quote(item.text), suggest(b.loader, item.text, b.limits, "add it to limits at the top level, with its number of slots"))
		case slices.Contains(b.job.Uses, use):
			b.fail(item.pos, "uses", quote(item.text)+" is listed twice", "remove one of them")
		default:
			b.job.Uses = append(b.job.Uses, use)
		}
	}
	slices.SortFunc(b.job.Uses, func(x, y scheduler.Limit) int { return strings.Compare(x.Name, y.Name) })
}

package config

import (
	"cmp"
	"strconv"

	"github.com/yacron2/yacron2/scheduler"
)

// herdSize is how many jobs that start at one instant are worth a warning.
const herdSize = 10

// herds warns when more than a quarter of all jobs start at one instant, as a thousand
// jobs with "0 0 * * *" do.
func (l *loader) herds(jobs []*scheduler.Job, raw []rawJob) {
	type instant struct{ schedule, zone string }
	counts := map[instant]int{}
	total := 0
	at := map[instant]pos{}
	for i, j := range jobs {
		if j.Schedule == nil || len(j.After) > 0 || !j.Enabled || j.Schedule.Reboot() {
			continue
		}
		total++
		if !j.Schedule.FixedTime() {
			continue
		}
		key := instant{j.Schedule.Canonical(), j.Timezone}
		if counts[key]++; counts[key] == 1 {
			at[key] = cmp.Or(raw[i].node.get("schedule"), raw[i].node).pos
		}
	}
	for key, n := range counts {
		if n >= herdSize && 4*n > total {
			l.warn(at[key], "jobs", strconv.Itoa(n)+" of "+strconv.Itoa(total)+" jobs start at the same instant as this one", "spread them over several minutes")
		}
	}
}

// warnOfOwed warns that chains and catch-up need a data directory.
func (l *loader) warnOfOwed(cfg *Config, raw []rawJob) {
	if cfg.DataDir != "" {
		return
	}
	for i, j := range cfg.Jobs {
		if len(j.After) > 0 {
			l.warn(raw[i].node.get("after").pos, "after", "chains need a dataDir: without it, rounds in progress are lost when the agent restarts", "set dataDir at the top level")
			return
		}
		if j.OnMissed == scheduler.MissedRunOnce || j.OnMissed == scheduler.MissedRunAll {
			at := cmp.Or(merged(raw[i].defaults, raw[i].node, jobKeys).get("onMissed"), raw[i].node).pos
			l.warn(at, "onMissed", "onMissed "+string(j.OnMissed)+" needs a dataDir: without it, firings missed while the agent was down cannot be detected", "set dataDir at the top level")
			return
		}
	}
}

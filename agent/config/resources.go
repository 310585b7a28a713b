package config

import (
	"math"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/scheduler/run/cgroup"
)

// sizeUnits are the letters after a number of bytes, as powers of 1,024.
const sizeUnits = "KMGT"

// resources reads the limits of a run.
func (b *jobBuilder) resources() {
	b.memoryLimit()
	b.checkLimit("memoryLimit", cgroup.Limits{Memory: b.job.MemoryLimit})
	b.checkLimit("cpuLimit", cgroup.Limits{CPU: b.job.CPULimit})
}

// checkLimit warns once for each key that this machine cannot enforce. It is not an error, because
// the nodes of a cluster share their jobs, and files are validated on other machines.
func (b *jobBuilder) checkLimit(key string, limit cgroup.Limits) {
	if limit == (cgroup.Limits{}) || slices.Contains(b.checkedLimits, key) {
		return
	}
	b.checkedLimits = append(b.checkedLimits, key)
	if err := b.host.CheckLimits(limit); err != nil {
		n := b.all.get(key)
		b.warn(n.pos, key, spell(n, key)+" has no effect here: "+err.Error(),
			"the agent needs a cgroup that it can write to, such as that of a systemd service with Delegate=cpu memory")
	}
}

func (b *jobBuilder) memoryLimit() {
	n := b.all.get("memoryLimit")
	if !n.is(scalar) || n.text == "null" {
		return
	}
	text := strings.ToUpper(strings.TrimSpace(n.text))
	text = strings.TrimSuffix(strings.TrimSuffix(text, "B"), "I")
	unit := 1.0
	if text != "" {
		if i := strings.IndexByte(sizeUnits, text[len(text)-1]); i >= 0 {
			unit, text = math.Pow(1024, float64(i+1)), text[:len(text)-1]
		}
	}
	number, ok := parseFloat(strings.TrimSpace(text))
	if bytes := number * unit; ok && bytes >= cgroup.MinMemory && bytes < math.MaxInt64 {
		b.job.MemoryLimit = int64(bytes)
		return
	}
	b.must(n, "memoryLimit", "at least 1M, in bytes or with K, M, G or T, such as 512M")
}

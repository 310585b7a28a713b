package audit

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestScheduleSetRenamed(t *testing.T) {
	present := map[string]string{"billing": "invoices", "mail": "send"}
	set := ScheduleSet{{Jobs: []string{"billing", "export"}}, {After: "billing\nexport", Jobs: []string{"mail", "send"}}}
	set = set.Renamed(func(job string) string { return cmp.Or(present[job], job) })
	assert.Equal(t, ScheduleSet{{Jobs: []string{"export", "invoices"}}, {After: "invoices\nexport", Jobs: []string{"mail", "send"}}}, set)
}

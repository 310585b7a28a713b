package jobspec

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestChainsGroupConnectedJobsInDependencyOrder(t *testing.T) {
	var (
		report = &Job{Name: "report", After: []string{"merge"}}
		orders = &Job{Name: "orders"}
		alone  = &Job{Name: "alone"}
		merge  = &Job{Name: "merge", After: []string{"orders", "items"}}
		items  = &Job{Name: "items"}
		left   = &Job{Name: "etl.left", DAG: "etl"}
		right  = &Job{Name: "etl.right", DAG: "etl"}
		orphan = &Job{Name: "orphan", After: []string{"missing"}}
	)
	want := []*Chain{
		{Name: "items", Firsts: []*Job{orders, items}, Members: []*Job{orders, items, merge, report}},
		{Name: "alone", Firsts: []*Job{alone}, Members: []*Job{alone}},
		{Name: "etl.left", Firsts: []*Job{left, right}, Members: []*Job{left, right}},
	}
	assert.Equal(t, want, Chains([]*Job{report, orders, alone, merge, items, left, right, orphan}), "chains")
}

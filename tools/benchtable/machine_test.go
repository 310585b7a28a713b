package main

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestLimits(t *testing.T) {
	table := &table{units: []string{"median-ms"}, rows: []*row{{pkg: "e2e", name: "ColdStart", values: map[string][]float64{"median-ms": {1.5}}}}}
	all := limits()
	for i := range all {
		all[i].times = 3
	}
	if err := table.addLimits(all); err != nil {
		t.Fatal(err)
	}
	require.Len(t, table.rows, len(all)+1, "rows")
	require.Equal(t, "ns/op", table.units[0], "first unit")
	for _, r := range table.rows[:len(all)] {
		assert.Equal(t, "machine", r.pkg, "package of row %+v", r)
		median, ok := r.median("ns/op")
		assert.True(t, ok, "row %+v should have a median", r)
		assert.Positive(t, median, "median of row %+v", r)
	}
	var out bytes.Buffer
	require.NoError(t, table.writeColumns(&out))
	lines := strings.Split(out.String(), "\n")
	assert.Regexp(t, `^machine  start and await a process`, lines[1], "first row of:\n%s", &out)

	broken := limit{"broken", 1, func(int) ([]time.Duration, error) { return nil, errors.New("no disk") }}
	assert.EqualError(t, table.addLimits([]limit{broken}), "broken: no disk", "error of a failed measurement")
}

func TestDescribe(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	got := describe(at, strings.NewReader("processor\t: 0\nmodel name\t: Some CPU @ 3 GHz\n"))
	assert.Regexp(t, `^2026-03-01, `, got, "the description should start with the date")
	assert.Contains(t, got, " processors, Some CPU @ 3 GHz, go", "the description should name the CPU model")
	assert.NotContains(t, describe(at, strings.NewReader("")), ", ,", "description without a CPU model")
}

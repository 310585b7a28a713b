package judge

import (
	"slices"
	"testing"
	"time"
)

func TestRepeats(t *testing.T) {
	attempts := []Attempt{
		{Job: "a", Firing: at(1), Number: 1},
		{Job: "a", Firing: at(1).In(time.FixedZone("east", 3600)), Number: 1},
		{Job: "a", Firing: at(1), Number: 2},
		{Job: "a", Firing: at(2), Number: 1},
		{Job: "b", Firing: at(1), Number: 1, Node: "x"},
		{Job: "b", Firing: at(1), Number: 1, Node: "y"},
		{Job: "manual"},
		{Job: "manual"},
		{Job: "a", Firing: at(1), Number: 1},
	}
	var indexes []int
	for i := range attempts {
		indexes = append(indexes, i)
	}
	var pairs [][2]int
	for first, second := range Repeats(indexes, func(i int) Attempt { return attempts[i] }) {
		pairs = append(pairs, [2]int{first, second})
	}
	want := [][2]int{{0, 1}, {0, 8}, {1, 8}}
	if !slices.Equal(pairs, want) {
		t.Errorf("pairs %v, want %v", pairs, want)
	}
}

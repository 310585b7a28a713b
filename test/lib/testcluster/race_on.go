//go:build race

package testcluster

// RaceEnabled reports whether this test binary has the race detector. Agents are then built with it too.
const RaceEnabled = true

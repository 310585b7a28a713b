//go:build !race

package testcluster

// RaceEnabled reports whether this test binary has the race detector.
const RaceEnabled = false

package main

import (
	"os"
	"path/filepath"
	"strconv"
	"time"
)

// The checker adds this file to the agent for the option +clock. It shifts the wall clock by the seconds in a file.
// The monotonic clock and the clocks of the jobs stay right.
func init() {
	file := filepath.Join(os.Getenv("CHAOS_DIR"), "clock-"+os.Getenv("CHAOS_NODE"))
	read := func() {
		text, _ := os.ReadFile(file) // It is missing at first, and empty while it is being written.
		if seconds, err := strconv.ParseInt(string(text), 10, 64); err == nil {
			time.TestShift.Store(seconds)
		}
	}
	read()
	go func() {
		for range time.Tick(100 * time.Millisecond) {
			read()
		}
	}()
}

package api

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestMain fails if a goroutine outlives the tests. It does not use goleak, because "go mod tidy" would
// download that for every program that imports this package.
func TestMain(m *testing.M) {
	if m.Run() != 0 {
		return
	}
	for deadline := time.Now().Add(10 * time.Second); len(otherGoroutines()) > 0; <-time.After(time.Millisecond) {
		if time.Now().After(deadline) {
			fmt.Fprintf(os.Stderr, "leaked goroutines:\n%s\n", strings.Join(otherGoroutines(), "\n\n"))
			os.Exit(1)
		}
	}
}

// otherGoroutines returns the stacks of all goroutines, except the caller's and the signal handler of fuzzing.
func otherGoroutines() []string {
	buffer := make([]byte, 1<<20)
	stacks := strings.Split(string(buffer[:runtime.Stack(buffer, true)]), "\n\n")
	return slices.DeleteFunc(stacks[1:], func(stack string) bool { return strings.Contains(stack, "os/signal.") })
}

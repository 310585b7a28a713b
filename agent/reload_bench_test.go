//go:build unix

package agent

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"
)

// manyJobs is a file with n jobs that fire once a day; the first one's command says the
// version.
func manyJobs(n, version int) string {
	var b strings.Builder
	b.WriteString("defaults:\n  captureStdout: true\n  environment:\n    - key: A\n      value: b\njobs:\n")
	for i := range n {
		fmt.Fprintf(&b, "  - name: job-%d\n    command: echo %d\n    schedule: \"%d %d * * *\"\n    onFailure:\n      retry:\n        maximumRetries: 3\n        initialDelay: 1\n        maximumDelay: 60\n        backoffMultiplier: 2\n",
			i, i+version, i%60, i/60%24)
		version = 0
	}
	return b.String()
}

// benchAgent runs an agent on one file.
func benchAgent(b *testing.B, text string, stdout io.Writer) (a *Agent, write func(string)) {
	b.Helper()
	file := filepath.Join(b.TempDir(), "jobs.yaml")
	write = func(text string) {
		if err := os.WriteFile(file+".fresh", []byte(text), 0o600); err != nil {
			b.Fatal(err)
		}
		if err := os.Rename(file+".fresh", file); err != nil {
			b.Fatal(err)
		}
	}
	write(text)
	a = launch(b, Options{ConfigFiles: []string{file}, Stdout: stdout, Stderr: io.Discard, LogLevel: "error"})
	a.watch.Stop(context.Background())
	return a, write
}

// cpuTime is what this process has used of the processors.
func cpuTime(b *testing.B) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkReload10000 reloads 10,000 jobs of which one has changed. cpu-ms/op is the
// time on all processors together.
func BenchmarkReload10000(b *testing.B) {
	a, write := benchAgent(b, manyJobs(10_000, 0), io.Discard)
	texts := []string{manyJobs(10_000, 1), manyJobs(10_000, 2)}
	runtime.GC()
	before := cpuTime(b)
	for i := 0; b.Loop(); i++ {
		b.StopTimer()
		write(texts[i%2])
		b.StartTimer()
		if err := a.Reload(context.Background()); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64((cpuTime(b)-before).Milliseconds())/float64(b.N), "cpu-ms/op")
	if n := len(a.config.Load().Jobs); n != 10_000 {
		b.Fatalf("got %d jobs, want 10000", n)
	}
}

//go:build unix

package agentsim

import (
	"testing"
	"time"
)

func TestOutOfMemoryIsReportedDespiteExitCode0(t *testing.T) {
	inPlaces(t, "single", func(f *fleet) {
		job := object{"schedule": everyMinute, "command": "1000", "memoryLimit": "32M"}
		f.setOnlyJob(job)
		f.expectOpen(3*time.Minute, "failure a j")
		f.setOnlyJob(edited(job, object{"memoryLimit": "1G"}))
		f.expectOpen(3 * time.Minute)
	})
}

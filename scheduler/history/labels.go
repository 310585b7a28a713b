package history

import (
	"maps"
	"time"

	"github.com/yacron2/yacron2/internal/jobset"
)

// The pattern of a pause, a silence or a planned period is the text of a jobset.Target, which can include labels. Each
// node compares these labels with the labels that its jobs have now.

// SetLabels sets the labels of this node's jobs, by name. It keeps the maps.
func (s *Pauses) SetLabels(byJob map[string]map[string]string) {
	_ = s.change(func() { // fails only after Close
		if !maps.EqualFunc(s.labels, byJob, maps.Equal) {
			s.labels = byJob
			s.touch(AllNodes, AllJobs)
		}
	})
}

// LabelsOf returns the labels of one of this node's jobs. The result must not be changed.
func (s *Pauses) LabelsOf(job string) map[string]string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.labels[job]
}

// covers reports whether the text of a target that was given at some time covers a job; mu is held.
func (s *Pauses) covers(text, job string, labels map[string]string, givenAt time.Time) bool {
	target := jobset.TargetOf(text)
	return jobset.HasLabels(labels, target.Labels) && patternCovers(s.Names(), target.Pattern, job, givenAt)
}

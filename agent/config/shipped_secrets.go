package config

import (
	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/sensitive"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
)

// refuseMatchedSecrets refuses a private key or a file of variables that the job gets only because a pattern matches it.
// The job keeps its files, so that a node that disables the job still has the job-set ID of the other nodes.
func (b *jobBuilder) refuseMatchedSecrets(script, list *tree.Node) {
	job := b.own.Src
	isStoredVersion := bundleOf(job) != nil && bundleOf(job).dirs == nil
	if isStoredVersion || b.disk.replay {
		return
	}
	problem, _ := b.matchedSecrets.get(shippedSet{job, script, list}, func(shippedSet) (*fileProblem, error) {
		return b.shipper.matchedSecrets(job, script, list), nil
	})
	if problem != nil {
		b.unusableFile(*problem, b.job.Enabled && !b.job.Excluded)
	}
}

// matchedSecrets returns the problem with the first pattern that matches secrets which the job does not name, or nil.
// The job's files have been read. script may be nil.
func (s *shipper) matchedSecrets(job *tree.Source, script, list *tree.Node) *fileProblem {
	named := map[string]bool{}
	var patterns []*tree.Node
	for _, item := range pathsIn(list) {
		if isPattern(item.Text) {
			patterns = append(patterns, item)
			continue
		}
		name, _ := nameOf(job, item)
		named[name] = true
	}
	if script != nil {
		name, _ := nameOf(job, script)
		named[name] = true
	}

	for _, pattern := range patterns {
		files, _ := s.ofItem(job, pattern)
		var secrets []string
		for _, f := range files {
			if !named[f.Name] && s.isSecret(f) {
				secrets = append(secrets, diag.Quote(f.Name))
			}
		}
		if len(secrets) > 0 {
			return &fileProblem{at: pattern.Pos, key: "files",
				message: diag.Quote(pattern.Text) + " matches a private key or an .env file: " + diag.FirstFew(secrets),
				hint:    "narrow the pattern, or name the file in files if it is meant to be deployed with the job"}
		}
	}
	return nil
}

// isSecret searches each file only once, however many patterns match it.
func (s *shipper) isSecret(f *jobfiles.File) bool {
	isSecret, _ := s.secrets.get(f, func(f *jobfiles.File) (bool, error) { return sensitive.File(f.Name, f.Content), nil })
	return isSecret
}

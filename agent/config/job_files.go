package config

import (
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/safefile"
)

// readJobFile reads a file that a job refers to. Such a file is often in the directory of another account, which must
// not get one of root's files by means of a link.
func readJobFile(path string, limit int64) ([]byte, error) {
	return readfile.Trusted(safefile.OpenReadable, path, limit)
}

// fileProblem says why a file that jobs refer to cannot be used.
type fileProblem struct {
	at                 tree.Pos
	key, message, hint string
}

// unusableFile reports a problem with a file of the job. That is an error, so that a running agent keeps the
// configuration that works. A starting agent has none, and would lose all jobs: it disables only this one, and only if
// the job needs the file.
func (b *jobBuilder) unusableFile(p fileProblem, needed bool) {
	newVersion := b.bundled() && !bundleOf(b.own.Src).WasInEffect
	if !b.starting || newVersion {
		b.Fail(p.at, p.key, p.message, p.hint)
		return
	}
	b.continueWithout(p, needed)
}

// continueWithout warns of a problem with a file, and disables the job if it needs the file.
func (b *jobBuilder) continueWithout(p fileProblem, needed bool) {
	if !needed {
		b.Warn(p.at, p.key, p.message, p.hint)
		return
	}
	b.disable(&tree.Node{Pos: p.at}, p.key, p.message, nil)
	b.lacksFile = true
	b.cfg.lackingFile = append(b.cfg.lackingFile, b.job)
}

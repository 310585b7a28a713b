package config

// fileProblem says why a file that jobs refer to cannot be used.
type fileProblem struct {
	at                 pos
	key, message, hint string
}

// unusableFile reports a problem with a file of the job. That is an error, so that a running agent keeps the
// configuration that works. A starting agent has none, and would lose all jobs: it disables only this one, and only if
// the job needs the file.
func (b *jobBuilder) unusableFile(p fileProblem, needed bool) {
	newVersion := b.bundled() && !b.own.src.bundle.WasInEffect
	switch {
	case !b.starting || newVersion:
		b.fail(p.at, p.key, p.message, p.hint)
	case !needed:
		b.warn(p.at, p.key, p.message, p.hint)
	default:
		b.disable(&node{pos: p.at}, p.key, p.message, nil)
		b.cfg.lackingFile = append(b.cfg.lackingFile, b.job)
	}
}

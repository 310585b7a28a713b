package config

import (
	"cmp"
	"time"
)

// TLSUse is what TLS files are used for.
type TLSUse int

// The uses.
const (
	TLSNode   TLSUse = iota // connections between nodes, in both directions
	TLSServer               // https listeners of the API
	TLSStore                // connections to a lease store
)

// TLSProblem is one reason why TLS files do not work.
type TLSProblem struct {
	Key     string // of the file: ca, cert or key
	Message string
	Hint    string
}

// CheckTLS returns what is wrong with TLS files at now. Empty paths are not checked.
type CheckTLS func(use TLSUse, files TLSFiles, now time.Time) []TLSProblem

// tlsFiles reads a tls block and warns about unusable files. These are not errors: the files may exist
// only on the agent's machine or be in the middle of a renewal, and jobs that need no cluster must run
// without them.
func (l *loader) tlsFiles(block *node, key string, use TLSUse) TLSFiles {
	files := TLSFiles{CA: block.str("ca"), Cert: block.str("cert"), Key: block.str("key")}
	if use != TLSStore {
		l.warnIfPublic(block.get("key"), key+".key", files.Key, false)
	}
	if l.sources.CheckTLS != nil && block != nil {
		for _, p := range l.sources.CheckTLS(use, files, l.now) {
			l.warn(cmp.Or(block.get(p.Key), block).pos, key+"."+p.Key, p.Message, p.Hint)
		}
	}
	return files
}

// tlsPair checks the TLS files of a store.
func (l *loader) tlsPair(b *node, backend string, files TLSFiles, secure bool, what string) {
	if (files.Cert == "") != (files.Key == "") {
		l.fail(b.get("tls").pos, "cluster."+backend+".tls", "tls.cert and tls.key must be set together", "set both or neither")
	}
	if files != (TLSFiles{}) && !secure {
		l.fail(b.get("tls").pos, "cluster."+backend+".tls", "TLS files need "+what, "use https, or remove the files")
	}
}

package config

import (
	"cmp"
	"time"

	"github.com/yacron2/yacron2/agent/config/tree"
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
func (d *decoder) tlsFiles(block *tree.Node, key string, use TLSUse) TLSFiles {
	files := TLSFiles{CA: block.Str("ca"), Cert: block.Str("cert"), Key: block.Str("key")}
	d.disk.warnIfWritable(files.CA, files.Cert, files.Key)
	if use != TLSStore {
		d.disk.warnIfPublic(block.Get("key"), key+".key", files.Key, false)
	}
	if d.checkTLS != nil && block != nil {
		for _, p := range d.checkTLS(use, files, d.host.now) {
			d.Warn(cmp.Or(block.Get(p.Key), block).Pos, key+"."+p.Key, p.Message, p.Hint)
		}
	}
	return files
}

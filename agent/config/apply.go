package config

import (
	"bytes"
	"slices"

	"golang.org/x/crypto/ssh"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/internal/readfile"
)

// Apply is the apply section.
type Apply struct {
	Signers string // absolute path of the file with the Keys
	Cluster string // the ID that versions must name; "": the agent derives one

	Text []byte // of that file
	Keys []Signer
	// Unusable says that the file cannot be read, or who else can change it. If it is not "", no key is to be trusted.
	Unusable string
}

// Signer is a key that may sign versions.
type Signer struct {
	Key  ssh.PublicKey
	Name string // the key's comment; may be ""
}

// MaxSignersSize is the size limit of a file of signers, in bytes.
const MaxSignersSize = 1 << 20

var clusterID = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9_.:-]{0,127}$`)

// applied reads the files of the applied Bundle, if the top-level keys have an apply section.
func (l *loader) applied(all *tree.Node) []*file {
	section := all.Find("apply")
	if section == nil || l.sources.Applied == nil {
		return nil
	}
	b, err := l.sources.Applied(l.dataDir(all))
	if err != nil {
		l.Fail(section.Pos, "apply", err.Error(), "apply the files again")
	}
	if b == nil {
		return nil
	}
	l.inputs.bundle, l.cfg.Version = b, b.Version
	return l.files.bundle(b)
}

// apply reads the apply section, which may be nil.
func (l *loader) apply(e *tree.Entry) *Apply {
	if e == nil || !e.Value.Get("signers").Is(tree.Scalar) {
		return nil
	}
	const elsewhere = "use a ConfigMap or configuration management to change the jobs; yacron2 plan works without this section"
	switch c := l.cfg.Cluster; {
	case c != nil && c.Backend != backendGossip:
		l.Fail(e.Pos, "apply", "apply works with a single agent or with gossip, not with the backend "+c.Backend, elsewhere)
	case c != nil && !c.ElectLeader:
		l.Fail(e.Pos, "apply", "apply needs leader election, so that the nodes can agree on a version", "set cluster."+tree.Spell(e.Value, "electLeader")+" to true")
	case l.inMemory():
		l.Warn(e.Pos, "apply", "apply needs a dataDir: without it, the agent does not start", needsDataDirHint)
	}
	n := e.Value.Get("signers")
	a := &Apply{Cluster: e.Value.Str("cluster")}
	if a.Cluster != "" && !clusterID().MatchString(a.Cluster) {
		l.must(e.Value.Get("cluster"), "apply.cluster", "at most 128 letters, digits, _, ., : or -")
	}
	a.Signers = absolute(n.Path())
	l.disk.watch(a.Signers)
	text, err := readfile.Regular(l.disk.locate(a.Signers), MaxSignersSize)
	if err != nil {
		l.Warn(n.Pos, "apply.signers", "cannot read "+diag.Quote(n.Text)+", so no signing key is accepted: "+reason(err), "the path is relative to this file's directory")
		a.Unusable = a.Signers + ": " + reason(err)
		return a
	}
	l.disk.warnIfWritable(a.Signers)
	if info, err := l.disk.stat(a.Signers); err == nil {
		if message, hint := othersCanChange(a.Signers, info, false); message != "" {
			a.Unusable = a.Signers + ": " + message + " (" + hint + ")"
		}
	}
	a.Text, a.Keys = text, signers(l.collector, n.Path(), text)
	return a
}

// ParseSigners reads the text of a file with one SSH public key per line. name appears in the diagnostics. Blank
// lines and comments are skipped.
func ParseSigners(name string, text []byte) ([]Signer, Diagnostics) {
	out := newCollector()
	keys := signers(out, name, text)
	return keys, out.result(tree.Pos{})
}

func signers(out *collector, name string, text []byte) (keys []Signer) {
	const hint = "write one key per line, as in a file KEY.pub"
	at := tree.InFile(name) // without its text: it may be a private key by mistake
	text = tree.UnixLines(readfile.UTF8(text))
	if bytes.Contains(text, []byte("PRIVATE KEY-----")) {
		out.Fail(at, "apply.signers", "this is a private key", hint)
		return nil
	}
	for line := range bytes.Lines(text) {
		at.Line++
		line = bytes.TrimSpace(readfile.UTF8(line)) // concatenated files have several byte order marks
		if len(line) == 0 || line[0] == '#' {
			continue
		}
		key, comment, options, _, err := ssh.ParseAuthorizedKey(line)
		switch {
		case err != nil:
			out.Fail(at, "apply.signers", "this line is not an SSH public key", diag.HintInvisible(string(line), hint))
		case len(options) > 0:
			out.Fail(at, "apply.signers", "options and principals before the key are not supported", diag.HintInvisible(string(line), hint))
		case !slices.Contains(signerTypes, key.Type()):
			out.Fail(at, "apply.signers", "keys of the type "+diag.Quote(key.Type())+" are not supported", "use an Ed25519, ECDSA or RSA key without a certificate")
		default:
			keys = append(keys, Signer{key, comment})
		}
	}
	return keys
}

var signerTypes = []string{
	ssh.KeyAlgoED25519, ssh.KeyAlgoSKED25519, ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521, ssh.KeyAlgoSKECDSA256, ssh.KeyAlgoRSA,
}

// Package bundle defines the format of the signed job files that "yacron2 apply" distributes. [Pack] builds
// the archive, [Sign] signs it, and [Parse] verifies a signature and returns a [Signed] statement.
//
// A signer signs a small [Statement] with an SSH key, in OpenSSH's signature format. The statement names the
// archive with the files by its hash. So a node checks the signature before it fetches the archive, and the hash
// before it uses any file.
package bundle

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/hiddeco/sshsig"
	"golang.org/x/crypto/ssh"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
)

const (
	// Namespace keeps signatures for other purposes, such as those of git, from being accepted.
	Namespace = "yacron2-apply"
	// Validity is how long after it was signed a version can become the current one.
	Validity = 10 * time.Minute
	// MaxNote is the length limit of a note, in characters.
	MaxNote = 500

	maxSigned  = 16 << 10 // bytes of a statement, and of a signature
	maxVersion = 1<<53 - 1
)

// ErrDryRun means that a statement is no version.
var ErrDryRun = errors.New("it was signed for a dry run only")

// Statement is what a signature covers.
type Statement struct {
	Cluster  string    `json:"cluster"`
	Version  int64     `json:"version"`  // from 1
	Previous string    `json:"previous"` // Signed.Hash of the version before; "" for the first
	Content  string    `json:"content"`  // the Hash of the archive
	Time     time.Time `json:"time"`
	Deadline time.Time `json:"deadline"` // for the commit; at most Validity after Time
	Note     string    `json:"note,omitempty"`
	// DryRun allows only a check.
	DryRun bool `json:"dry_run,omitempty"`
}

// Signed is a statement with a valid signature. Whether the key may sign is another question.
type Signed struct {
	Statement
	Key  ssh.PublicKey
	Hash string     // of the statement and the signature
	Wire api.Bundle // without Content
}

// Hash returns the SHA-256 of data as 64 hexadecimal digits.
func Hash(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

func isHash(text string) bool {
	return len(text) == 2*sha256.Size && strings.Trim(text, "0123456789abcdef") == ""
}

// Sign signs a statement as of now. The result has no Content.
func Sign(s Statement, key ssh.Signer, now time.Time) (api.Bundle, error) {
	s.Time = now.UTC().Truncate(time.Millisecond)
	s.Deadline = s.Time.Add(Validity)
	data, err := json.Marshal(s)
	if err != nil {
		return api.Bundle{}, err
	}
	text := string(data) + "\n"
	signature, err := sshsig.Sign(strings.NewReader(text), key, sshsig.HashSHA512, Namespace)
	if err != nil {
		return api.Bundle{}, fmt.Errorf("cannot sign: %w", err)
	}
	return api.Bundle{Statement: text, Signature: string(sshsig.Armor(signature))}, nil
}

// Parse checks that the signature of a bundle matches its statement, and reads that. It ignores the Content.
// It returns ErrDryRun for a statement that must never take effect.
func Parse(b api.Bundle) (*Signed, error) {
	s, err := ParseForCheck(b)
	if err == nil && s.DryRun {
		return nil, ErrDryRun
	}
	return s, err
}

// ParseForCheck is Parse, and also accepts the statement of a dry run.
func ParseForCheck(b api.Bundle) (*Signed, error) {
	if len(b.Statement) > maxSigned || len(b.Signature) > maxSigned {
		return nil, fmt.Errorf("the statement or the signature is longer than the limit of %d KiB", maxSigned>>10)
	}
	signature, err := sshsig.Unarmor([]byte(b.Signature))
	if err == nil {
		err = sshsig.Verify(strings.NewReader(b.Statement), signature, signature.PublicKey, signature.HashAlgorithm, Namespace)
	}
	if err != nil {
		return nil, fmt.Errorf("the signature is not valid: %w", err)
	}
	b = api.Bundle{Statement: b.Statement, Signature: b.Signature}
	s := &Signed{Key: signature.PublicKey, Hash: Hash([]byte(b.Statement + b.Signature)), Wire: b}
	d := json.NewDecoder(strings.NewReader(b.Statement))
	d.DisallowUnknownFields() // a later version may add conditions
	switch err := d.Decode(&s.Statement); {
	case err != nil:
		return nil, fmt.Errorf("the statement is not valid: %w", err)
	case strings.TrimSpace(b.Statement[d.InputOffset():]) != "":
		return nil, errors.New("the signed statement is followed by unexpected text")
	case s.Cluster == "" || s.Version < 1 || s.Version > maxVersion || !isHash(s.Content) || s.Version > 1 && !isHash(s.Previous):
		return nil, errors.New("the signed statement has a missing or invalid field: cluster, version, content or previous")
	case s.Deadline.IsZero() || s.Deadline.Sub(s.Time) > Validity:
		return nil, fmt.Errorf("the deadline of the signed statement must be at most %v after the time of signing", Validity)
	case utf8.RuneCountInString(s.Note) > MaxNote:
		return nil, fmt.Errorf("the note is longer than the limit of %d characters", MaxNote)
	}
	return s, nil
}

// Fingerprint returns that of the signer's key, as ssh-keygen -l prints it.
func (s *Signed) Fingerprint() string { return ssh.FingerprintSHA256(s.Key) }

// Among returns the signer that has made the signature, and whether there is one.
func (s *Signed) Among(signers []config.Signer) (config.Signer, bool) {
	fingerprint := s.Fingerprint()
	for _, signer := range signers {
		if ssh.FingerprintSHA256(signer.Key) == fingerprint {
			return signer, true
		}
	}
	return config.Signer{}, false
}

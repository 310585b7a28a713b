package roster

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/safefile"
)

// FileName is the name of the file with the Identity in a data directory.
const FileName = "cluster.json"

// Key is a public Ed25519 key in base64.
type Key string

func encodeKey(key ed25519.PublicKey) Key { return Key(base64.RawURLEncoding.EncodeToString(key)) }

func (k Key) validate() error {
	if raw, err := base64.RawURLEncoding.DecodeString(string(k)); err != nil || len(raw) != ed25519.PublicKeySize {
		return errors.New("a public key is malformed")
	}
	return nil
}

// keyOf returns the public key of a certificate, or "" if the key is not an Ed25519 key.
func keyOf(leaf *x509.Certificate) Key {
	key, _ := leaf.PublicKey.(ed25519.PublicKey)
	return encodeKey(key)
}

// Identity is what a node keeps in its data directory.
type Identity struct {
	Name    string  `json:"name"`
	Seed    []byte  `json:"private_key"`
	Token   string  `json:"token,omitempty"`   // the hash of the secret with which it joined
	Roster  *Roster `json:"roster,omitempty"`  // nil until it has joined
	Removed bool    `json:"removed,omitempty"` // the members refuse its key

	WasWorker bool `json:"was_worker,omitempty"` // the node was a worker when it was removed
}

func newIdentity(name string) *Identity {
	id := &Identity{Name: name, Seed: make([]byte, ed25519.SeedSize)}
	rand.Read(id.Seed) // never fails
	return id
}

// Found creates a new cluster, and returns the identity of its only member.
func Found(name, address string) (*Identity, error) {
	if err := checkNewName(name); err != nil {
		return nil, err
	}
	id := newIdentity(name)
	id.Roster = &Roster{ID: rand.Text(), Version: 1, Members: []Member{{Name: name, Key: id.key(), Address: address, Vote: true}}}
	return id, id.Roster.validate()
}

// ErrDamaged means that the file with the identity was read, but cannot be used any more.
var ErrDamaged = errors.New("is damaged")

// Load reads the identity in a data directory. The error matches fs.ErrNotExist if there is none. After any other error,
// the node may well be a member of a cluster.
func Load(dataDir string) (*Identity, error) {
	path := filepath.Join(dataDir, FileName)
	data, err := readfile.RegularWith(safefile.OpenOwn, path, readfile.MaxCredential)
	if err != nil {
		return nil, err
	}
	id, err := parseIdentity(readfile.UTF8(data))
	if err != nil {
		return nil, fmt.Errorf("%s %w: %w", path, ErrDamaged, err)
	}
	return id, nil
}

// Find is Load, but returns no error if there is no file, or if this account cannot look into the directory.
func Find(dataDir string) (*Identity, error) {
	id, err := Load(dataDir)
	if err == nil {
		return id, nil
	}
	if _, unseen := readfile.Stat(filepath.Join(dataDir, FileName)); unseen != nil && !errors.Is(unseen, readfile.ErrTimeout) {
		err = nil
	}
	return nil, err
}

func parseIdentity(data []byte) (*Identity, error) {
	var id Identity
	switch {
	case json.Unmarshal(data, &id) != nil: // its error could quote the key
		return nil, errors.New("the file is not in the JSON format that yacron2 writes")
	case len(id.Seed) != ed25519.SeedSize:
		return nil, errors.New("it has no private key")
	case id.Roster == nil:
		return &id, nil
	}
	if m := id.Roster.byKey(id.key()); !id.Removed && (m == nil || m.Name != id.Name) {
		return nil, errors.New("the node's own key is missing from the stored member list")
	}
	return &id, id.Roster.validate()
}

// Save stores the identity durably. Only its owner can read the file.
func (id *Identity) Save(dataDir string) error {
	data, err := json.MarshalIndent(id, "", "  ") //nolint:gosec // this is the file of the private key
	if err != nil {
		return err
	}
	if err := safefile.MkdirAll(dataDir, 0o700); err != nil {
		return err
	}
	return pki.WriteFile(filepath.Join(dataDir, FileName), append(data, '\n'), 0o600)
}

// IsMember reports whether the node has joined a cluster, and was not removed. id may be nil.
func (id *Identity) IsMember() bool { return id != nil && id.Roster != nil && !id.Removed }

func (id *Identity) key() Key {
	return encodeKey(ed25519.NewKeyFromSeed(id.Seed).Public().(ed25519.PublicKey))
}

// certificate returns a new self-signed certificate of the key. NotAfter is the date that RFC 5280 reserves for
// certificates that do not expire.
func (id *Identity) certificate() tls.Certificate {
	key := ed25519.NewKeyFromSeed(id.Seed)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "yacron2"}, NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if id.IsConfined() {
		template.Subject.SerialNumber = id.Roster.ID // see Roster.namedBy
	}
	der, _ := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key) // the template is valid
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

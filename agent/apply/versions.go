package apply

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/pki"
)

const (
	// keptVersions is how many versions a node keeps, including the current version.
	keptVersions = 20
	// keptCandidates is how long a checked version is kept after its deadline. The version may have been committed
	// without this node noticing.
	keptCandidates = 24 * time.Hour
)

// The files in the directory of a versionStore.
const (
	currentFile     = "current" // the hash of the current version
	loadedFile      = "loaded"  // the hash of the last version that was in effect
	idFile          = "id"      // the cluster ID of a single agent
	statementSuffix = ".json"   // after the hash of a version
	archiveSuffix   = ".tar.gz" // after the hash of an archive
)

// version is a version in a versionStore.
type version struct {
	*bundle.Signed
	signer string // the comment of its key when it was stored
}

// storedVersion is the content of a version's file.
type storedVersion struct {
	api.Bundle
	Signer string `json:"signer,omitempty"`
}

// versionStore keeps verified versions in a directory, which it creates when it first writes. Its methods are safe for
// concurrent use.
type versionStore struct {
	dir string

	mu      sync.Mutex
	byHash  map[string]version
	current version        // the newest agreed version that is stored here; zero if there is none
	files   *config.Bundle // of current
	damage  error          // why current could not be read
	loaded  string         // the content of loadedFile
}

// openVersionStore reads the versions in a data directory. It skips damaged versions, which can be fetched again from
// other nodes.
func openVersionStore(dataDir string) *versionStore {
	s := &versionStore{dir: Dir(dataDir), byHash: map[string]version{}}
	if dataDir == "" {
		return s
	}
	entries, _ := os.ReadDir(s.dir) // reading currentFile reports the error
	for _, e := range entries {
		var stored storedVersion
		if !strings.HasSuffix(e.Name(), statementSuffix) {
			continue
		}
		if data, err := os.ReadFile(s.path(e.Name())); err != nil || json.Unmarshal(data, &stored) != nil {
			continue
		}
		if signed, err := bundle.Parse(stored.Bundle); err == nil {
			s.byHash[signed.Hash] = version{signed, stored.Signer}
		}
	}
	loaded, _ := os.ReadFile(s.path(loadedFile)) // without this file there is no fallback
	s.loaded = strings.TrimSpace(string(loaded))
	hash, err := os.ReadFile(s.path(currentFile))
	if errors.Is(err, fs.ErrNotExist) {
		return s
	}
	s.current = s.byHash[strings.TrimSpace(string(hash))]
	if err == nil && s.current.Signed == nil {
		err = errors.New("its signed statement is missing or damaged")
	}
	if err == nil {
		s.files, err = s.unpack(s.current.Signed)
	}
	if err != nil {
		s.damage = fmt.Errorf("the applied version in %s cannot be read: %w", s.dir, err)
	}
	return s
}

// Stored returns the files of the current version in a data directory, or nil if there is none. It is for commands
// that run beside the agent.
func Stored(dataDir string) (*config.Bundle, error) {
	s := openVersionStore(dataDir)
	_, files, err := s.newest()
	if files != nil {
		files.WasInEffect = s.current.Hash == s.loaded
	}
	return files, err
}

// StoredCluster returns the cluster ID of the current version in a data directory, or "" if there is none.
func StoredCluster(dataDir string) string {
	current, _, _ := openVersionStore(dataDir).newest()
	if current.Signed == nil {
		return ""
	}
	return current.Cluster
}

// Dir returns the directory with the versions in a data directory.
func Dir(dataDir string) string { return filepath.Join(dataDir, "apply") }

// LastLoaded is like Stored, but returns the last version that was in effect, which may be older than the current one.
func LastLoaded(dataDir string) (*config.Bundle, error) {
	s := openVersionStore(dataDir)
	v, ok := s.get(s.loaded)
	if !ok {
		return nil, ErrUnknown
	}
	files, err := s.unpack(v.Signed)
	if err != nil {
		return nil, err
	}
	files.WasInEffect = true
	return files, nil
}

// markLoaded durably records that the version with the given number is in effect.
func (s *versionStore) markLoaded(number int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, v := range s.chain() {
		if v.Version != number || v.Hash == s.loaded {
			continue
		}
		if err := s.write(loadedFile, []byte(v.Hash+"\n")); err != nil {
			return errors.Join(err, os.Remove(s.path(loadedFile))) // otherwise a restart could load an older version
		}
		s.loaded = v.Hash
	}
	return nil
}

func (s *versionStore) path(name string) string { return filepath.Join(s.dir, name) }

func (s *versionStore) write(name string, data []byte) error {
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	return pki.WriteFile(s.path(name), data, 0o600)
}

// newest returns the current version with its files, or why they cannot be read. All results are zero if no version has
// been applied.
func (s *versionStore) newest() (version, *config.Bundle, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current, s.files, s.damage
}

// isCurrent reports whether the version with a hash is the current one, and its files can be read.
func (s *versionStore) isCurrent(hash string) bool {
	current, _, damage := s.newest()
	return damage == nil && current.Signed != nil && current.Hash == hash
}

// get returns a version by its hash.
func (s *versionStore) get(hash string) (version, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	v, ok := s.byHash[hash]
	return v, ok
}

// archive reads and verifies the archive of a version. Versions with the same content share one archive.
func (s *versionStore) archive(v *bundle.Signed) ([]byte, error) {
	data, err := os.ReadFile(s.path(v.Content + archiveSuffix))
	if err == nil && bundle.Hash(data) != v.Content {
		return nil, bundle.ErrContent
	}
	return data, err
}

func (s *versionStore) unpack(v *bundle.Signed) (*config.Bundle, error) {
	archive, err := s.archive(v)
	if err != nil {
		return nil, err
	}
	return v.Unpack(archive)
}

// put stores a version durably.
func (s *versionStore) put(v version, archive []byte) error {
	if v.DryRun { // any stored version can be committed
		return bundle.ErrDryRun
	}
	data, err := json.Marshal(storedVersion{v.Wire, v.signer})
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.prune()
	if err := s.write(v.Content+archiveSuffix, archive); err != nil {
		return err
	}
	if err := s.write(v.Hash+statementSuffix, data); err != nil {
		return err
	}
	s.byHash[v.Hash] = v
	return nil
}

// advance durably makes a stored version the current one.
func (s *versionStore) advance(v version, files *config.Bundle) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.write(currentFile, []byte(v.Hash+"\n")); err != nil {
		return err
	}
	s.current = v
	s.files = files
	s.damage = nil
	s.prune()
	return nil
}

// history returns the current version and its predecessors, newest first. The list ends at the first missing version.
func (s *versionStore) history() []version {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.chain()
}

func (s *versionStore) chain() (list []version) {
	for v := s.current; v.Signed != nil && len(list) < keptVersions; v = s.byHash[v.Previous] {
		list = append(list, v)
	}
	return list
}

// prune removes the versions that are too old or can no longer be committed, and the files that a crash has left
// behind.
func (s *versionStore) prune() {
	keep := map[string]bool{currentFile: true, idFile: true, loadedFile: true, s.loaded + statementSuffix: true}
	for _, v := range s.chain() {
		keep[v.Hash+statementSuffix] = true
	}
	for hash, v := range s.byHash {
		superseded := s.current.Signed != nil && v.Cluster == s.current.Cluster && v.Version <= s.current.Version
		mayBeCommitted := !superseded && time.Since(v.Deadline) < keptCandidates
		if keep[hash+statementSuffix] || s.damage != nil || mayBeCommitted {
			keep[hash+statementSuffix], keep[v.Content+archiveSuffix] = true, true
		} else {
			delete(s.byHash, hash)
		}
	}
	entries, _ := os.ReadDir(s.dir) // after an error, the next call removes the files
	for _, e := range entries {
		if !keep[e.Name()] {
			_ = os.Remove(s.path(e.Name()))
		}
	}
}

// id returns a random ID that lasts as long as the directory.
func (s *versionStore) id() (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if text, err := os.ReadFile(s.path(idFile)); !errors.Is(err, fs.ErrNotExist) {
		return strings.TrimSpace(string(text)), err
	}
	id := strings.ToLower(rand.Text())
	return id, s.write(idFile, []byte(id+"\n"))
}

package bundle

import (
	"bytes"
	"maps"
)

// Changes returns a smaller archive from which a node that has the files in base can rebuild the archive of a version. The
// files that have not changed are empty in it.
//
// It returns false if Rebuild would fail. That happens if a file has become empty, or if the signer's program compresses
// differently.
func (s *Signed) Changes(base, files map[string][]byte) ([]byte, bool) {
	changed := maps.Clone(files)
	for name, data := range files {
		if bytes.Equal(data, base[name]) {
			changed[name] = nil
		}
	}
	changes, err := Pack(changed)
	if err == nil {
		_, err = s.Rebuild(base, changes)
	}
	return changes, err == nil
}

// Rebuild returns the archive of a version, given a result of Changes. It returns ErrContent if the result is not the archive
// that was signed.
func (s *Signed) Rebuild(base map[string][]byte, changes []byte) ([]byte, error) {
	files, err := unpack(changes)
	if err != nil {
		return nil, err
	}
	for name, data := range files {
		if len(data) == 0 {
			files[name] = base[name]
		}
	}
	archive, err := Pack(files)
	if err != nil || Hash(archive) != s.Content {
		return nil, ErrContent
	}
	return archive, nil
}

package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path"
	"slices"
	"strconv"

	"golang.org/x/crypto/ssh"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/safefile"
)

func printVersions(e base.Env, s api.ApplyStatus) {
	e.Printf("Cluster %s\n\n", render.Plain(s.Cluster))
	e.PrintTable([]string{"VERSION", "TIME", "SIGNER", "KEY", "NOTE"}, lists.Map(s.Versions, func(v api.AppliedVersion) []string {
		return []string{strconv.FormatInt(v.Version, 10), render.Instant(v.Time), v.Signer, v.Key, v.Note}
	}), "No version was applied yet.")
	warnOutdated(e, s.Version, s.Nodes)
}

// earlier verifies the version of -rollback, and returns the hash of its archive. The agent is not trusted: it could
// offer any files for signing. files is nil if the token may not read them.
func (a *applying) earlier(ctx context.Context, own ssh.PublicKey) (content string, files *config.Bundle, err error) {
	trusted := []config.Signer{{Key: own}}
	if a.signers != "" {
		others, err := base.LoadSigners("-signers", a.signers)
		if err != nil {
			return "", nil, err
		}
		trusted = append(trusted, others...)
	}
	i := slices.IndexFunc(a.status.Versions, func(v api.AppliedVersion) bool { return v.Version == a.rollback })
	if i < 0 {
		return "", nil, base.Failf("the agent does not keep version %d", a.rollback).WithHint("yacron2 apply -history lists the versions")
	}
	s, err := bundle.Parse(a.status.Versions[i].Bundle)
	if err != nil {
		return "", nil, base.Failf("version %d: %v", a.rollback, err)
	}
	if _, ok := s.Among(trusted); !ok {
		return "", nil, base.Failf("version %d was signed with the key %s, which is not yours", a.rollback, s.Fingerprint()).
			WithHint("if you trust that key, pass -signers with a file that contains the public key")
	}
	if s.Version != a.rollback || s.Cluster != a.status.Cluster {
		return "", nil, base.Failf("the files that the agent lists as version %d were signed as version %d of the cluster %q", a.rollback, s.Version, s.Cluster)
	}
	a.note = cmp.Or(a.note, fmt.Sprintf("rollback to version %d", s.Version))
	a.Notef("Version %d was signed at %s with %s%s", s.Version, render.Instant(api.At(s.Time)), s.Fingerprint(), render.Prefixed(": ", s.Note))
	b, err := a.Client.Bundle(ctx, a.rollback)
	switch {
	case api.StatusOf(err) == http.StatusForbidden:
		a.Warnf("cannot show a plan: reading the files of a version needs a token with the admin scope")
		return s.Content, nil, nil
	case err == nil:
		files, err = s.Unpack(b.Content)
	}
	return s.Content, files, err
}

// export writes the files of the current version.
func (a *applying) export(ctx context.Context) error {
	if a.status.Version == 0 {
		return base.Failf("no version was applied yet")
	}
	if entries, err := os.ReadDir(a.exportTo); len(entries) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return base.Failf("%s is not an empty directory", a.exportTo).WithHint("export to a new directory, so that no other files are mixed in")
	}
	b, err := a.Client.Bundle(ctx, a.status.Version)
	if err != nil {
		return base.IfNotFound(err, base.Failf("the agent does not have version %d yet", a.status.Version).WithHint("ask another node"))
	}
	s, err := bundle.Parse(b)
	if err != nil {
		return err
	}
	files, err := s.Unpack(b.Content)
	if err == nil {
		err = writeFiles(a.exportTo, files.Files)
	}
	result := struct {
		Version int64  `json:"version"`
		Key     string `json:"key"`
	}{s.Version, s.Fingerprint()}
	return a.Show(result, err, func() {
		a.Printf("Wrote %s of version %d, signed with %s, to %s.\n", render.Count(len(files.Files), "file"), result.Version, result.Key, a.exportTo)
	})
}

// writeFiles writes files below a directory. Only the owner can read them, because they may contain secrets.
func writeFiles(dir string, files map[string][]byte) error {
	if err := safefile.PrivateDir(dir); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for name, text := range files {
		if err := cmp.Or(root.MkdirAll(path.Dir(name), 0o700), root.WriteFile(name, text, 0o600)); err != nil {
			return err
		}
	}
	return nil
}

package config

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// secretOf reads a secret block.
func secretOf(n *node) Secret {
	return Secret{Value: n.str("value"), FromFile: n.str("fromFile"), FromEnvVar: n.str("fromEnvVar")}
}

func isSecretSource(key string) bool {
	return key == "value" || key == "fromFile" || key == "fromEnvVar"
}

// secretSources returns the keys that give a secret a source, and the position of the last one.
func secretSources(n *node) (keys []string, last pos) {
	for _, e := range n.entries {
		if isSecretSource(e.key) && e.value.text != "" {
			keys, last = append(keys, spell(n, e.key)), e.pos
		}
	}
	return keys, last
}

// resolve checks the permissions of a secret's file, and returns an error if the secret cannot be read.
func (l *loader) resolve(n *node, key string) error {
	s := secretOf(n)
	l.warnIfPublic(n, key, s.FromFile, false)
	_, err := s.Resolve()
	return err
}

// secretVariables returns the sorted names of the agent's variables that contain secrets: those
// referenced with fromEnvVar, and the CLI's token. sources has those behind secret keys.
func secretVariables(jobs []rawJob, top *node) (all, sources []string) {
	names := map[string]bool{"YACRON2_HTTP_TOKEN": false} // true: a source
	visited := map[*node]bool{}                           // defaults are shared by many jobs
	var visit func(n *node)
	visit = func(n *node) {
		for _, e := range n.entries {
			// Entries of environment also pass on ordinary variables, so their name decides.
			if e.key == "fromEnvVar" && e.value.text != "" &&
				(n.get("key") == nil || isSecretName(e.value.text)) {
				names[e.value.text] = names[e.value.text] || n.get("key") == nil
			}
			visit(e.value)
		}
		for _, item := range n.items {
			visit(item)
		}
	}
	for i := range jobs {
		visit(jobs[i].own)
		if d := jobs[i].defaults; d != nil && !visited[d] {
			visited[d] = true
			visit(d)
		}
	}
	visit(top)
	all = slices.Sorted(maps.Keys(names))
	for _, name := range all {
		if names[name] {
			sources = append(sources, name)
		}
	}
	return all, sources
}

// warnIfPublic warns if a secret or key file is world-readable. If missing is true, it also warns if
// the file is inaccessible. An empty path is ignored.
func (l *loader) warnIfPublic(at *node, key, path string, missing bool) {
	if path == "" || l.portable {
		return
	}
	l.watch(path)
	switch info, err := l.stats.get(path, os.Stat); {
	case err != nil && missing:
		hint := ""
		if errors.Is(err, fs.ErrNotExist) {
			hint = "the path is relative to the working directory of the agent"
		}
		l.warn(at.pos, key, "the file "+quote(path)+" cannot be read now: "+reason(err), hint)
	case err == nil && readableByAll(info):
		l.warn(at.pos, key, "all users on this machine can read "+quote(path), "chmod o-rwx "+path)
	}
	l.checkWriters(absolute(path), false)
}

func readableByAll(info fs.FileInfo) bool {
	return info.Mode().IsRegular() && info.Mode().Perm()&0o004 != 0
}

// checkWriters reports whether only root and the agent's account can modify a file or its parent directories.
// This matters because the agent runs the file's commands. It warns about the topmost unsafe path. If
// listed is true, the right to create files in the directory also counts.
func (l *loader) checkWriters(path string, listed bool) bool {
	if safe, known := l.safePaths[path]; known || l.portable {
		return safe
	}
	parent := filepath.Dir(path)
	safe := parent == path || l.checkWriters(parent, false)
	if info, err := l.stats.get(path, os.Stat); safe && err == nil && (info.IsDir() || info.Mode().IsRegular()) {
		// In a directory with the sticky bit, such as /tmp, only its owner replaces a file.
		ownerOnly := info.IsDir() && info.Mode()&fs.ModeSticky != 0 && !listed
		if message, hint := othersCanChange(path, info, ownerOnly); message != "" {
			safe = false
			l.warn(inFile(path), "", message, hint)
		}
	}
	l.safePaths[path] = safe
	return safe
}

// isSecretName reports whether the name of a variable, a header or a free key suggests a secret. As a
// regular expression, it took 5% of the time to load a world-readable file with 10,000 jobs.
func isSecretName(name string) bool {
	name = "_" + strings.ToLower(name)
	for _, part := range []string{"pass", "pwd", "_pw_", "secret", "token", "credential", "authorization", "dsn", "url"} {
		if strings.Contains(name, part) {
			return true
		}
	}
	return strings.HasSuffix(name, "_pw") || strings.HasSuffix(name, "_key") || strings.HasSuffix(name, "-key")
}

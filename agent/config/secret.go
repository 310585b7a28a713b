package config

import (
	"maps"
	"slices"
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
	l.privateFile(n, key, s.FromFile, false)
	_, err := s.Resolve()
	return err
}

// secretVariables returns the sorted names of the agent's variables that contain secrets: those
// referenced with fromEnvVar, and the CLI's token.
func secretVariables(jobs []rawJob, top *node) []string {
	names := map[string]bool{"YACRON2_HTTP_TOKEN": true}
	visited := map[*node]bool{} // defaults are shared by many jobs
	var visit func(n *node)
	visit = func(n *node) {
		for _, e := range n.entries {
			// Entries of environment also pass on ordinary variables, so their name decides.
			if e.key == "fromEnvVar" && e.value.text != "" &&
				(n.get("key") == nil || secretName().MatchString(e.value.text)) {
				names[e.value.text] = true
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
	return slices.Sorted(maps.Keys(names))
}

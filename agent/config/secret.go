package config

import (
	"maps"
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

// secretVariables returns the sorted names of the agent's variables that contain secrets: those
// referenced with fromEnvVar, and the CLI's token. sources has those behind secret keys.
func secretVariables(jobs []rawJob, top *node) (all, sources []string) {
	names := map[string]bool{"YACRON2_HTTP_TOKEN": false} // true: a source
	visit := func(n *node) bool {
		// Entries of environment also pass on ordinary variables, so their name decides.
		if name := n.str("fromEnvVar"); name != "" && (n.get("key") == nil || isSecretName(name)) {
			names[name] = names[name] || n.get("key") == nil
		}
		return !n.repeated
	}
	visited := map[*node]bool{} // defaults are shared by many jobs
	for _, j := range jobs {
		if j.own.each(visit); !visited[j.defaults] {
			visited[j.defaults] = true
			j.defaults.each(visit)
		}
	}
	top.each(visit)
	all = slices.Sorted(maps.Keys(names))
	for _, name := range all {
		if names[name] {
			sources = append(sources, name)
		}
	}
	return all, sources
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

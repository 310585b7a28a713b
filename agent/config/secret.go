package config

import (
	"maps"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/scheduler"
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

// secrecyOf returns what an entry of environment says about its value.
func secrecyOf(item *node) scheduler.Secrecy {
	isSecret, stated := parseBool(item.str("secret"))
	switch {
	case stated && !isSecret:
		return scheduler.SecretNever
	case stated, item.get("fromFile") != nil:
		return scheduler.SecretAlways
	}
	return scheduler.SecretByName
}

// hasSecret reports whether a mapping with the source of a value stands for a secret. All do, except for ordinary
// entries of environment.
func hasSecret(n *node) bool {
	if n.get("key") == nil {
		return true
	}
	v := scheduler.EnvVar{Key: n.str("key"), Value: n.str("value"), Secrecy: secrecyOf(n)}
	return len(v.Secrets()) > 0
}

// hasSecretDefault reports whether a mapping is a parameter whose default must not be shown.
func hasSecretDefault(n *node) bool {
	if n.get("default") == nil {
		return false
	}
	p := scheduler.Parameter{Name: n.str("name"), Default: n.str("default"), Values: texts(n.get("values").elements())}
	return p.Secret()
}

// literalSecret returns the secret that is written in a mapping of the form f, or nil.
func literalSecret(n *node, f *field) *node {
	switch {
	case f.key("value") != nil && n.str("value") != "" && hasSecret(n):
		return n.get("value")
	case hasSecretDefault(n):
		return n.get("default")
	}
	return nil
}

// isBasicVariable reports whether programs rely on a variable, so that one job's copy must not take it from others.
func isBasicVariable(name string) bool {
	basic := []string{"PATH", "HOME", "HOSTNAME", "LANG", "LOGNAME", "PWD", "OLDPWD", "SHELL", "TMPDIR", "TZ", "USER"}
	return slices.Contains(basic, name) || strings.HasPrefix(name, "LC_")
}

// secretVariables returns the sorted names of the agent's variables that other accounts do not inherit: those
// referenced with fromEnvVar, and the CLI's token. sources has those that are read as secrets.
func secretVariables(jobs []rawJob, top *node) (all, sources []string) {
	names := map[string]bool{"YACRON2_HTTP_TOKEN": false} // true: a source
	visit := func(n *node) bool {
		name := n.str("fromEnvVar")
		if name != "" && !isBasicVariable(name) && secrecyOf(n) != scheduler.SecretNever {
			names[name] = names[name] || hasSecret(n)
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

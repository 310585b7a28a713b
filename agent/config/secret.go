package config

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/internal/sensitive"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// secretOf reads a secret block.
func secretOf(n *node) Secret {
	return Secret{Value: n.str("value"), FromFile: n.str("fromFile"), FromEnvVar: n.str("fromEnvVar")}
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
func secrecyOf(item *node) jobspec.Secrecy {
	isSecret, stated := parseBool(item.str("secret"))
	switch {
	case stated && !isSecret:
		return jobspec.SecretNever
	case stated, item.get("fromFile") != nil:
		return jobspec.SecretAlways
	}
	return jobspec.SecretByName
}

// asVariable returns a mapping with the source of a value as a variable. Outside of environment, such a mapping
// always stands for a secret.
func asVariable(n *node) jobspec.EnvVar {
	if n.get("key") == nil {
		return jobspec.EnvVar{Secrecy: jobspec.SecretAlways}
	}
	return jobspec.EnvVar{Key: n.str("key"), Value: n.str("value"), Secrecy: secrecyOf(n)}
}

// isClearSecret reports whether a variable in a readable file justifies a warning.
func isClearSecret(v jobspec.EnvVar) bool {
	if v.Secrecy == jobspec.SecretByName {
		return len(sensitive.ClearParts(v.Key, v.Value)) > 0
	}
	return v.Secrecy == jobspec.SecretAlways
}

// hasClearSecretDefault is isClearSecret for a mapping that may be a parameter. A default that is too short to be
// masked in output is often a placeholder.
func hasClearSecretDefault(n *node) bool {
	value := n.str("default")
	if value == "" || len(n.get("values").elements()) > 0 {
		return false
	}
	return len(run.LongEnoughToMask(sensitive.ClearParts(n.str("name"), value))) > 0
}

// literalSecret returns the secret that is written in a mapping of the form f, or nil.
func literalSecret(n *node, f *field) *node {
	switch {
	case f.key("value") != nil && n.str("value") != "" && isClearSecret(asVariable(n)):
		return n.get("value")
	case hasClearSecretDefault(n):
		return n.get("default")
	}
	return nil
}

// secretDefaults returns the paths, as in walk, of the defaults of a job's parameters that must not be shown.
func secretDefaults(job *jobspec.Job) map[string]bool {
	paths := make(map[string]bool)
	for i, p := range job.Parameters {
		paths["parameters["+strconv.Itoa(i)+"].default"] = p.Secret()
	}
	return paths
}

// isBasicVariable reports whether programs rely on a variable, so that one job's copy must not take it from others.
func isBasicVariable(name string) bool {
	basic := []string{"PATH", "HOME", "HOSTNAME", "LANG", "LOGNAME", "PWD", "OLDPWD", "SHELL", "TMPDIR", "TZ", "USER"}
	return slices.Contains(basic, name) || strings.HasPrefix(name, "LC_")
}

// secretVariables returns the sorted names of the agent's variables that other accounts do not inherit: those
// referenced with fromEnvVar, and the CLI's token. sources has those that are read as secrets.
func secretVariables(jobs []rawJob, top *node) (all []string, sources map[string]jobspec.Secrecy) {
	names := map[string]jobspec.Secrecy{"YACRON2_HTTP_TOKEN": jobspec.SecretByName}
	visit := func(n *node) bool {
		name := n.str("fromEnvVar")
		if name != "" && !isBasicVariable(name) && secrecyOf(n) != jobspec.SecretNever {
			names[name] = sourceSecrecy(asVariable(n), names[name])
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
	for name, secrecy := range names {
		if secrecy == jobspec.SecretByName {
			continue
		}
		if sources == nil {
			sources = make(map[string]jobspec.Secrecy)
		}
		sources[name] = secrecy
	}
	return all, sources
}

// sourceSecrecy returns the secrecy of the agent's variable from which v is read. known results from its other readers.
func sourceSecrecy(v jobspec.EnvVar, known jobspec.Secrecy) jobspec.Secrecy {
	switch {
	case v.Secrecy == jobspec.SecretAlways || known == jobspec.SecretAlways:
		return jobspec.SecretAlways
	case len(v.Secrets()) > 0:
		return jobspec.SecretBySource
	}
	return known
}

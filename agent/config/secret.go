package config

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/sensitive"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// secretOf reads a secret block.
func secretOf(n *tree.Node) Secret {
	return Secret{Value: n.Str("value"), FromFile: n.Str("fromFile"), FromEnvVar: n.Str("fromEnvVar")}
}

// secretSources returns the keys that give a secret a source, and the position of the last one.
func secretSources(n *tree.Node) (keys []string, last tree.Pos) {
	for _, e := range n.Entries {
		if tree.IsSecretSource(e.Key) && e.Value.Text != "" {
			keys, last = append(keys, tree.Spell(n, e.Key)), e.Pos
		}
	}
	return keys, last
}

// secrecyOf returns what an entry of environment says about its value.
func secrecyOf(item *tree.Node) jobspec.Secrecy {
	isSecret, stated := parseBool(item.Str("secret"))
	switch {
	case stated && !isSecret:
		return jobspec.SecretNever
	case stated, item.Get("fromFile") != nil:
		return jobspec.SecretAlways
	}
	return jobspec.SecretByName
}

// asVariable returns a mapping with the source of a value as a variable. Outside of environment, such a mapping
// always stands for a secret.
func asVariable(n *tree.Node) jobspec.EnvVar {
	if n.Get("key") == nil {
		return jobspec.EnvVar{Secrecy: jobspec.SecretAlways}
	}
	return jobspec.EnvVar{Key: n.Str("key"), Value: n.Str("value"), Secrecy: secrecyOf(n)}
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
func hasClearSecretDefault(n *tree.Node) bool {
	value := n.Str("default")
	if value == "" || len(n.Get("values").Elements()) > 0 {
		return false
	}
	return len(run.LongEnoughToMask(sensitive.ClearParts(n.Str("name"), value))) > 0
}

// literalSecret returns the secret that is written in a mapping of the form f, or nil.
func literalSecret(n *tree.Node, f *field) *tree.Node {
	switch {
	case f.key("value") != nil && n.Str("value") != "" && isClearSecret(asVariable(n)):
		return n.Get("value")
	case hasClearSecretDefault(n):
		return n.Get("default")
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
func secretVariables(jobs []rawJob, top *tree.Node) (all []string, sources map[string]jobspec.Secrecy) {
	names := map[string]jobspec.Secrecy{"YACRON2_HTTP_TOKEN": jobspec.SecretByName}
	visit := func(n *tree.Node) bool {
		name := n.Str("fromEnvVar")
		if name != "" && !isBasicVariable(name) && secrecyOf(n) != jobspec.SecretNever {
			names[name] = sourceSecrecy(asVariable(n), names[name])
		}
		return !n.Repeated
	}
	visited := map[*tree.Node]bool{} // defaults are shared by many jobs
	for _, j := range jobs {
		if j.own.Each(visit); !visited[j.defaults] {
			visited[j.defaults] = true
			j.defaults.Each(visit)
		}
	}
	top.Each(visit)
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

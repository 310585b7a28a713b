package config

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/scheduler"
)

// envFile is an env_file that was read once.
type envFile struct {
	vars    []scheduler.EnvVar
	err     error
	outside bool // found in the working directory only
}

// suspects lists probable mistakes in an env_file. Messages give only line numbers, because the lines
// may contain secrets.
type suspects struct {
	names  []int // the name is empty or holds blanks, as in: export A=b
	quotes []int // the value is in quotes, which stay
}

// environment reads env_file, then environment on top of it.
func (b *jobBuilder) environment() {
	var vars []scheduler.EnvVar
	at := map[string]int{}
	set := func(v scheduler.EnvVar) {
		if i, ok := at[v.Key]; ok {
			vars[i] = v
			return
		}
		at[v.Key] = len(vars)
		vars = append(vars, v)
	}
	if n := b.all.get("env_file"); n != nil && n.kind == scalar {
		for _, v := range b.envFile(n) {
			set(v)
		}
	}
	if n := b.all.get("environment"); n != nil && n.kind == list {
		for _, item := range n.items {
			if v, ok := b.variable(item); ok {
				set(v)
			}
		}
	}
	b.job.Environment = vars
}

// variable reads one entry of environment: a name with a value, or with the variable of
// the agent that holds the value.
func (b *jobBuilder) variable(item *node) (v scheduler.EnvVar, ok bool) {
	key, value, from := item.get("key"), item.get("value"), item.get("fromEnvVar")
	if key == nil || key.kind != scalar || value != nil && value.kind != scalar || from != nil && from.kind != scalar {
		return v, false
	}
	if strings.ContainsAny(key.text, "=\x00") {
		b.failHidden(key.pos, "environment", "a variable name cannot contain = or NUL")
		return v, false
	}
	v.Key = key.text
	switch {
	case value != nil && from != nil:
		b.failHidden(item.pos, "environment", "a variable has either value or "+spell(item, "fromEnvVar")+", not both")
	case value != nil:
		if strings.Contains(value.text, "\x00") {
			b.failHidden(value.pos, "environment", "the value of this variable contains a NUL character")
		}
		v.Value = value.text
	case from == nil:
		b.failHidden(item.pos, "environment", "this variable is missing the key value")
	default:
		var set bool
		if v.Value, set = os.LookupEnv(from.text); !set {
			b.warn(from.pos, "environment", "the agent has no variable "+quote(from.text)+": "+quote(key.text)+" is empty in the job", "set it in the agent's environment")
		}
	}
	return v, true
}

// secretVariables lists the variables of the agent that hold secrets, sorted: those that
// any part of the configuration names with fromEnvVar, and the token of the commands.
func secretVariables(jobs []rawJob, top *node) []string {
	names := map[string]bool{"YACRON2_HTTP_TOKEN": true}
	visited := map[*node]bool{} // defaults are shared by many jobs
	var visit func(n *node)
	visit = func(n *node) {
		if n == nil {
			return
		}
		for i := range n.entries {
			e := &n.entries[i]
			// Entries of environment also pass on ordinary variables, so their name decides.
			if e.key == "fromEnvVar" && e.value.kind == scalar && e.value.text != "" &&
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
		visit(jobs[i].node)
		if d := jobs[i].defaults; d != nil && !visited[d] {
			visited[d] = true
			visit(d)
		}
	}
	visit(top)
	return slices.Sorted(maps.Keys(names))
}

// envFile reads the variables of an env_file, relative to the file that names it, or
// (as it used to be) to the working directory.
func (b *jobBuilder) envFile(n *node) []scheduler.EnvVar {
	path := n.text
	if path == "" {
		b.fail(n.pos, "env_file", "env_file is blank", "remove the key")
		return nil
	}
	if !filepath.IsAbs(path) && n.src != nil {
		path = filepath.Join(filepath.Dir(n.src.path), path)
	}
	f, ok := b.envFiles[path]
	if !ok {
		var odd suspects
		f.vars, odd, f.err = readEnvFile(path)
		b.watch(path)
		if errors.Is(f.err, os.ErrNotExist) && !filepath.IsAbs(n.text) {
			if vars, lines, err := readEnvFile(n.text); !errors.Is(err, os.ErrNotExist) {
				f, odd = envFile{vars, err, true}, lines
				b.watch(n.text)
			}
		}
		b.envFiles[path] = f
		if f.outside {
			path = n.text
		}
		if abs, err := filepath.Abs(path); err == nil && f.err == nil {
			b.trust(abs, false)
		}
		if slices.ContainsFunc(f.vars, func(v scheduler.EnvVar) bool { return secretName().MatchString(v.Key) }) {
			b.privateFile(n, "env_file", path, false)
		}
		b.suspect(n, odd)
	}
	switch {
	case f.err != nil:
		b.fail(n.pos, "env_file", "env_file "+n.text+": "+reason(f.err), "")
	case f.outside:
		b.warn(n.pos, "env_file", "env_file "+n.text+" was found in the working directory of the agent, not next to this file",
			"move it next to this file, or write its absolute path")
	}
	return f.vars
}

// suspect warns of odd lines, once for each file.
func (b *jobBuilder) suspect(n *node, odd suspects) {
	if len(odd.names) > 0 {
		b.warn(n.pos, "env_file", "env_file "+n.text+": "+linesText(odd.names)+": not a valid shell variable name",
			"write NAME=value, without export and without spaces in the name")
	}
	if len(odd.quotes) > 0 {
		b.warn(n.pos, "env_file", "env_file "+n.text+": "+linesText(odd.quotes)+": the quotes are part of the value",
			"remove them: a value extends to the end of the line, including spaces")
	}
}

// linesText names the first few of some lines.
func linesText(lines []int) string {
	const most = 5
	text := "line "
	if len(lines) > 1 {
		text = "lines "
	}
	var words []string
	for _, n := range lines[:min(len(lines), most)] {
		words = append(words, strconv.Itoa(n))
	}
	if more := len(lines) - most; more > 0 {
		words = append(words, strconv.Itoa(more)+" more")
	}
	return text + andList(words)
}

// readEnvFile reads lines of KEY=value. Nothing is quoted or expanded, and an error
// names the line, not its content.
func readEnvFile(path string) (vars []scheduler.EnvVar, odd suspects, err error) {
	text, err := readFile(path)
	if err != nil {
		return nil, odd, err
	}
	for i, line := range strings.Split(strings.TrimPrefix(string(unixLines(decodeUTF16(text))), "\ufeff"), "\n") {
		line = strings.Trim(strings.TrimSuffix(line, "\r"), " ")
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		key, value, ok := strings.Cut(line, "=")
		if !ok {
			return nil, odd, errors.New("line " + strconv.Itoa(i+1) + " has no =")
		}
		if strings.Contains(line, "\x00") {
			return nil, odd, errors.New("line " + strconv.Itoa(i+1) + " contains a NUL character")
		}
		v := scheduler.EnvVar{Key: strings.Trim(key, " "), Value: strings.Trim(value, " ")}
		if v.Key == "" || strings.ContainsAny(v.Key, " \t") {
			odd.names = append(odd.names, i+1)
		}
		if n := len(v.Value); n >= 2 && (v.Value[0] == '"' || v.Value[0] == '\'') && v.Value[n-1] == v.Value[0] {
			odd.quotes = append(odd.quotes, i+1)
		}
		vars = append(vars, v)
	}
	return vars, odd, nil
}

// warnOfWithheld warns if the command of a job uses a variable that it does not inherit.
func (b *jobBuilder) warnOfWithheld() {
	for _, name := range b.secretEnv {
		given := slices.ContainsFunc(b.job.Environment, func(v scheduler.EnvVar) bool { return v.Key == name })
		if !given && strings.Contains(strings.ReplaceAll(b.job.Command.Line, "{", ""), "$"+name) {
			b.warn(b.all.get("command").pos, "command", "the job runs as another account and does not inherit "+name+", which contains one of the agent's secrets",
				"pass it on in environment: {key: "+name+", fromEnvVar: "+name+"}")
		}
	}
}

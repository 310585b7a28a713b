package config

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// envFile is a parsed env_file.
type envFile struct {
	vars []jobspec.EnvVar
	// written holds the text before the = of each line, if any line begins with export; see jobspec.Implied.
	written []string
	// outside is set if the file was found only in the working directory.
	outside bool
	// The following fields list the numbers of lines with probable mistakes. Messages do not quote
	// the lines, because they may contain secrets.
	badNames  []string // The name is empty or contains spaces, as in "export A=$B".
	quoted    []string // The value begins with a quote that does not enclose all of it, and is kept.
	escaped   []string // The value is in double quotes and contains \n, \r or \t, which only Compose replaces.
	commented []string // A comment follows the value, and is kept.
	expanding []string // The value contains a ${NAME}, which is not expanded.
	pathRefs  []string // The value of PATH contains a $NAME, which is not expanded.
	continued []string // A backslash ends the value, and is kept.
	// invisible describes the first invisible character in a name or around a value, or is "".
	invisible string
}

// sharedEnv is the environment of a job, with its inputs.
type sharedEnv struct {
	file []jobspec.EnvVar
	list []*node
	vars []jobspec.EnvVar

	written []string
}

// environment reads env_file, and then the key environment, whose variables take precedence.
// Consecutive jobs with the same inputs share the result.
func (b *jobBuilder) environment() {
	var file envFile
	if n := b.all.get("env_file"); n.is(scalar) {
		file = b.envFile(n)
	}
	items, problems := b.all.get("environment").elements(), b.added
	if identical(items, b.lastEnv.list) && identical(file.vars, b.lastEnv.file) {
		b.job.Environment, b.job.Implied.WrittenNames = b.lastEnv.vars, b.lastEnv.written
		return
	}
	vars := slices.Grow(slices.Clone(file.vars), len(items))
	for _, item := range items {
		if v, ok := b.variable(item); ok {
			vars = append(vars, v)
		}
	}
	if file.written != nil {
		b.job.Implied.WrittenNames = slices.Concat(file.written, lists.Map(vars[len(file.vars):], nameOfVariable))
	}
	b.job.Environment = lastByKey(vars, nameOfVariable)
	// An environment with problems is not shared, because the problems are counted for each job.
	if b.added == problems {
		b.lastEnv = sharedEnv{file.vars, items, b.job.Environment, b.job.Implied.WrittenNames}
	}
	// This comes last, so that its note does not keep the jobs from sharing the environment.
	b.noteUnexpandedPath(items)
}

func nameOfVariable(v jobspec.EnvVar) string { return v.Key }

// variable reads one entry of environment: a name with a value, or with the source of its value.
func (b *jobBuilder) variable(item *node) (v jobspec.EnvVar, ok bool) {
	key := item.get("key")
	sources := slices.DeleteFunc(slices.Clone(item.entries), func(e entry) bool { return !isSecretSource(e.key) })
	if !key.is(scalar) || slices.ContainsFunc(sources, func(e entry) bool { return e.value.kind != scalar }) {
		return v, false // The checker reports the error.
	}
	if strings.ContainsAny(key.text, "=\x00") {
		b.failHidden(key.pos, "environment", "a variable name cannot contain = or NUL")
		return v, false
	}
	v = jobspec.EnvVar{Key: key.text, Secrecy: secrecyOf(item)}
	switch len(sources) {
	case 0:
		b.failHidden(item.pos, "environment", "this variable is missing the key value")
	case 1:
		b.variableSource(&v, sources[0], item.get("default"))
	default:
		either := spell(item, sources[0].key) + " or " + spell(item, sources[1].key)
		b.failHidden(item.pos, "environment", "a variable has either "+either+", not both")
	}
	return v, true
}

// variableSource reads the key "value", "fromEnvVar" or "fromFile" of a variable. fallback is the
// variable's key "default", and may be nil.
func (b *jobBuilder) variableSource(v *jobspec.EnvVar, source entry, fallback *node) {
	n := source.value
	if fallback != nil && source.key != "fromEnvVar" {
		b.failHidden(fallback.pos, "environment", "only a variable with "+spell(n, "fromEnvVar")+" can have a default")
	}
	switch source.key {
	case "value":
		v.Value = n.text
		if strings.Contains(n.text, "\x00") {
			b.failHidden(n.pos, "environment", "the value of this variable contains a NUL character")
		}
	case "fromEnvVar":
		b.copyVariable(v, n, fallback)
	case "fromFile":
		v.FromFile = n.text
		switch {
		case n.blank() && !n.bad:
			b.fail(n.pos, "environment", spell(n, "fromFile")+" is blank", "write the path of the file with the value")
		case b.job.Excluded: // Only the nodes that run the job need the file.
		case v.Secrecy == jobspec.SecretNever:
			b.disk.warnIfMissing(n, "environment", n.text)
		default:
			b.disk.warnIfPublic(n, "environment", n.text, true)
		}
	}
}

// copyVariable gives v the value of the agent's variable that name refers to. If that variable is
// not set, it uses fallback, which may be nil.
func (b *jobBuilder) copyVariable(v *jobspec.EnvVar, name, fallback *node) {
	if strings.Contains(textOr(fallback, ""), "\x00") {
		b.failHidden(fallback.pos, "environment", "the default of this variable contains a NUL character")
	}
	value, isSet := os.LookupEnv(name.text)
	switch {
	case isSet:
		v.Value = value
	case fallback != nil:
		v.Value = fallback.text
	case !b.disk.portable:
		v.MissingSource = cmp.Or(name.text, `""`)
		b.warn(name.pos, "environment", "the agent has no variable "+quote(name.text)+", so the job cannot start",
			"set it in the agent's environment, or give "+quote(v.Key)+" a default")
	}
}

// envFile reads an env_file. The path is relative to the configuration file or, as
// a fallback, to the working directory.
func (b *jobBuilder) envFile(n *node) envFile {
	path := n.text
	if path == "" {
		b.fail(n.pos, "env_file", "env_file is blank", "remove the key")
		return envFile{}
	}
	if b.bundled() && !filepath.IsAbs(path) && path[0] != '/' {
		b.fail(n.pos, "env_file", "env_file "+quote(path)+" is not applied with the jobs: each node reads its own copy of the file", "write its absolute path on the nodes")
		return envFile{}
	}
	unused := b.job.Excluded && (b.bundled() || b.onlyJob != "")
	if b.disk.portable || unused {
		return envFile{}
	}
	if !filepath.IsAbs(path) && n.src != nil {
		path = filepath.Join(filepath.Dir(n.src.path), path)
	}
	b.job.EnvFile = n.text
	f, err := b.envFiles.get(path, func(path string) (envFile, error) { return b.loadEnvFile(n, path) })
	switch {
	case err != nil:
		problem := fileProblem{at: n.pos, key: "env_file", message: "env_file " + n.text + ": " + reason(err)}
		b.unusableFile(problem, !b.job.Approval && !b.job.Excluded)
	case f.outside:
		b.warn(n.pos, "env_file", "env_file "+n.text+" was found in the working directory of the agent, not next to this file",
			"move it next to this file, or write its absolute path")
	}
	return f
}

// loadEnvFile reads the file that n names, and adds the warnings that are given once per file.
func (b *jobBuilder) loadEnvFile(n *node, path string) (envFile, error) {
	b.disk.watch(path)
	f, err := readEnvFile(b.disk.locate(path))
	if errors.Is(err, os.ErrNotExist) && !filepath.IsAbs(n.text) {
		path = n.text
		b.disk.watch(path)
		f, err = readEnvFile(b.disk.locate(path))
		f.outside = true
	}
	if err != nil {
		return envFile{}, err
	}
	b.disk.warnIfWritable(path)
	if slices.ContainsFunc(f.vars, isClearSecret) {
		b.disk.warnIfPublic(n, "env_file", path, false)
	}
	if len(f.badNames) > 0 {
		b.warn(n.pos, "env_file", "env_file "+n.text+": "+linesText(f.badNames)+": not a valid shell variable name, or an export whose value is not literal",
			"write NAME=value without spaces in the name; after export, write one variable with a literal value")
	}
	if f.invisible != "" {
		b.warn(n.pos, "env_file", "env_file "+n.text+": "+f.invisible, "remove the character: it would become part of the variable's name or value")
	}
	b.noteForeignSyntax(n, f)
	return f, nil
}

// noteForeignSyntax notes the lines of an env_file that Compose, systemd or a shell would read differently.
func (b *jobBuilder) noteForeignSyntax(n *node, f envFile) {
	note := func(lines []string, message, hint string) {
		if len(lines) > 0 {
			b.note(n.pos, "env_file", "env_file "+n.text+": "+linesText(lines)+": "+message, hint)
		}
	}
	note(f.quoted, "the quotes are part of the value", "enclose the whole value in one pair of quotes, on one line")
	note(f.escaped, `\n, \r and \t are not replaced`, "for a value with several lines, use fromFile in environment")
	note(f.commented, "the # and the text after it are part of the value", "if that is a comment, move it to a line of its own")
	note(f.expanding, "${...} is not expanded", "write the value itself")
	note(f.pathRefs, unexpandedPath, "write the whole list of directories")
	note(f.continued, "the backslash is part of the value, and does not continue the line", "write the value on one line")
}

// linesText lists the first few line numbers.
func linesText(lines []string) string {
	const most = 5
	if more := len(lines) - most; more > 0 {
		lines = append(lines[:most:most], strconv.Itoa(more)+" more")
	}
	return plural(lines, "line ", "lines ") + andList(lines)
}

func isQuoted(s string) bool {
	return len(s) >= 2 && (s[0] == '"' || s[0] == '\'') && s[len(s)-1] == s[0]
}

// quotedValue matches a value that is wholly in single or double quotes, which a comment may follow.
var quotedValue = lazyregexp.New(`^[ \t]*(?:'([^']*)'|"((?:[^"\\]|\\.)*)")(?:[ \t]+#.*|[ \t]*)$`)

// doubleQuoteEscapes are the escapes on which Compose and systemd agree.
var doubleQuoteEscapes = strings.NewReplacer(`\"`, `"`, `\\`, `\`, `\$`, `$`)

// unquote returns the value that the text after the = of a line stands for, and notes probable mistakes in it.
func (f *envFile) unquote(line int, key, text string) string {
	note := func(lines *[]string, applies bool) {
		if applies {
			*lines = append(*lines, strconv.Itoa(line))
		}
	}
	value := strings.Trim(text, " ")
	expandable := value // the part that Compose would expand
	if m := quotedValue().FindStringSubmatch(text); m != nil {
		value = m[1] + doubleQuoteEscapes.Replace(m[2])
		expandable = strings.NewReplacer(`\\`, "", `\$`, "").Replace(m[2])
		note(&f.escaped, strings.Contains(expandable, `\n`) || strings.Contains(expandable, `\r`) || strings.Contains(expandable, `\t`))
	} else {
		note(&f.quoted, strings.HasPrefix(value, `"`) || strings.HasPrefix(value, "'"))
		note(&f.commented, strings.Contains(text, " #") || strings.Contains(text, "\t#"))
		note(&f.continued, strings.HasSuffix(text, `\`))
	}
	hasBraces := strings.Contains(expandable, "${")
	note(&f.expanding, hasBraces)
	note(&f.pathRefs, !hasBraces && hasUnexpandedPath(key, expandable))
	return value
}

// exportLine matches a shell's "export NAME=value" if the value is literal. Other values, as in
// PATH=$PATH:/opt/bin, would be wrong without a shell to expand them. The groups are the name, and
// the value in single quotes, in double quotes or without quotes.
var exportLine = lazyregexp.New(`^export[ \t]+([A-Za-z_]\w*)=(?:'([^']*)'|"([^"$\x60\\]*)"|([^\s'"$\x60\\;&|<>()~]*))(?:[ \t]+#.*)?$`)

// readEnvFile reads lines of KEY=value. Nothing is expanded. An error names the line, not its content.
func readEnvFile(path string) (f envFile, err error) {
	text, err := readJobFile(path, MaxFileSize)
	if err != nil {
		return f, err
	}
	var written []string
	hasExports := false
	for i, line := range strings.Split(string(unixLines(readfile.UTF8(text))), "\n") {
		line = strings.Trim(strings.TrimSuffix(line, "\r"), " ")
		if readfile.Value([]byte(line)) == "" || strings.HasPrefix(line, "#") {
			continue
		}
		key, value, ok := strings.Cut(line, "=")
		if !ok {
			if name := firstInvisible(line); name != "" {
				return f, fmt.Errorf("line %d has no =, and contains %s", i+1, name)
			}
			return f, fmt.Errorf("line %d has no =", i+1)
		}
		if strings.Contains(line, "\x00") {
			return f, errors.New("line " + strconv.Itoa(i+1) + " contains a NUL character")
		}
		v := jobspec.EnvVar{Key: strings.Trim(key, " "), Value: strings.Trim(value, " ")}
		written = append(written, v.Key)
		if m := exportLine().FindStringSubmatch(line); m != nil {
			f.vars, hasExports = append(f.vars, jobspec.EnvVar{Key: m[1], Value: m[2] + m[3] + m[4]}), true
			continue
		}
		if v.Key == "" || strings.ContainsAny(v.Key, " \t") {
			f.badNames = append(f.badNames, strconv.Itoa(i+1))
		}
		aroundValue := strings.Replace(v.Value, readfile.Value([]byte(v.Value)), "", 1)
		if name := firstInvisible(v.Key + aroundValue); name != "" && f.invisible == "" {
			f.invisible = "line " + strconv.Itoa(i+1) + " contains " + name
		}
		v.Value = f.unquote(i+1, v.Key, value)
		f.vars = append(f.vars, v)
	}
	if hasExports {
		f.written = written
	}
	return f, nil
}

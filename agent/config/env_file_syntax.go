package config

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// envFile is a parsed env_file.
type envFile struct {
	vars []jobspec.EnvVar
	// skippedNames lists the variables that the skipped lines would set in a shell.
	skippedNames []string
	// idNames holds the names that the job-set ID uses instead of the names in vars.
	idNames idNames
	// outside is set if the file was found only in the working directory.
	outside bool

	// The following fields list the numbers of lines with probable mistakes. Messages do not quote
	// the lines, because they may contain secrets.
	skipped   []string // The name is empty or contains spaces, as in "export A=$B".
	quoted    []string // The value begins with a quote that does not enclose all of it, and is kept.
	escaped   []string // The value is in double quotes and contains a foreignEscape, which is kept.
	expanding []string // The value contains a ${NAME}, which is not expanded.
	pathRefs  []string // The value of PATH contains a $NAME, which is not expanded.
	continued []string // A backslash ends a line of the value, and is kept.
	// invisible describes the first invisible character in a name or around a value, or is "".
	invisible string
}

// blanks are the characters that are ignored around a name or a value.
const blanks = " \t"

var (
	// quotedValue matches a value in quotes up to the end of its last line, which may have a comment. The groups are the
	// text in single quotes and the text in double quotes. A \' at the end of the value closes it, as in 'C:\'.
	quotedValue = lazyregexp.New(`(?m)\A[ \t]*(?:'((?:[^']|\\')*?)'|"((?:[^"\\]|\\(?s:.))*)")[ \t]*(?:#.*)?$`)
	// inlineComment matches the comment after a value without quotes.
	inlineComment = lazyregexp.New(`[\t\p{Z}]+#.*`)
	// foreignEscape matches the escapes that either Compose or systemd replaces, but not both.
	foreignEscape = lazyregexp.New(`\\[nrt\x60]`)
	// literalExport matches a shell's "export NAME=value" if the value is literal. Other values, as in
	// PATH=$PATH:/opt/bin, would be wrong without a shell to expand them. The groups are the name, and
	// the value in single quotes, in double quotes or without quotes.
	literalExport = lazyregexp.New(`^export[ \t]+([A-Za-z_]\w*)=(?:'([^']*)'|"([^"$\x60\\]*)"|([^\s'"$\x60\\;&|<>()~]*))(?:[ \t]+#.*)?$`)
	// assignedName matches the name of each assignment in a line such as "export A=$B C=$D".
	assignedName = lazyregexp.New(`\s([A-Za-z_]\w*)[ \t]*\+?=`)
)

// doubleQuoteEscapes replaces the escapes on which Compose and systemd agree, and dropEscapes removes those of them
// that could hide a different escape or a reference.
var (
	doubleQuoteEscapes = strings.NewReplacer(`\"`, `"`, `\\`, `\`, `\$`, `$`)
	dropEscapes        = strings.NewReplacer(`\\`, "", `\$`, "")
)

// readEnvFile reads a file of NAME=value. Nothing is expanded. An error names the line, not its content.
func readEnvFile(path string) (envFile, error) {
	content, err := readJobFile(path, MaxFileSize)
	if err != nil {
		return envFile{}, err
	}
	text := strings.ReplaceAll(string(tree.UnixLines(readfile.UTF8(content))), "\r\n", "\n")

	var f envFile
	for line, rest := 1, text; rest != ""; {
		entry := firstEntry(rest)
		if err := f.add(line, entry); err != nil {
			return envFile{}, err
		}
		line += strings.Count(entry, "\n") + 1
		rest = strings.TrimPrefix(rest[len(entry):], "\n")
	}
	f.idNames = idNamesOf(text)
	return f, nil
}

// firstEntry returns the first line of a text, together with the further lines of a quoted value.
func firstEntry(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	equals := strings.Index(line, "=")
	if equals < 0 || isBlankOrComment(line) {
		return line
	}
	if value := quotedValue().FindString(text[equals+1:]); value != "" {
		return text[:equals+1+len(value)]
	}
	return line
}

func isBlankOrComment(line string) bool {
	visible := readfile.Value([]byte(line))
	return visible == "" || visible[0] == '#'
}

// add reads the entry that begins in a line.
func (f *envFile) add(line int, entry string) error {
	if isBlankOrComment(entry) {
		return nil
	}
	name, text, found := strings.Cut(entry, "=")
	if !found {
		return f.missingEquals(line, entry)
	}
	if strings.Contains(entry, "\x00") {
		return fmt.Errorf("line %d contains a NUL character", line)
	}
	if m := literalExport().FindStringSubmatch(strings.Trim(entry, blanks)); m != nil {
		f.vars = append(f.vars, jobspec.EnvVar{Key: m[1], Value: m[2] + m[3] + m[4]})
		return nil
	}

	name = strings.Trim(name, blanks)
	f.noteInvisible(line, name)
	if name == "" || strings.ContainsAny(name, blanks) {
		f.skip(line, entry)
		return nil
	}
	f.vars = append(f.vars, jobspec.EnvVar{Key: name, Value: f.value(line, name, text)})
	return nil
}

// missingEquals returns the error for a line without =, with its probable cause.
func (f *envFile) missingEquals(line int, text string) error {
	if name := diag.FirstInvisible(text); name != "" {
		return fmt.Errorf("line %d has no =, and contains %s", line, name)
	}
	if n := len(f.quoted); n > 0 {
		return fmt.Errorf("line %d has no =, and the value in line %s does not end with its closing quote", line, f.quoted[n-1])
	}
	return fmt.Errorf("line %d has no =", line)
}

// skip records an entry that only a shell could read.
func (f *envFile) skip(line int, entry string) {
	f.skipped = append(f.skipped, strconv.Itoa(line))
	for _, m := range assignedName().FindAllStringSubmatch(entry, -1) {
		f.skippedNames = append(f.skippedNames, m[1])
	}
}

// value returns the value that the text after the = stands for, and notes probable mistakes in it.
func (f *envFile) value(line int, name, text string) (value string) {
	note := func(lines *[]string, applies bool) {
		if applies {
			*lines = append(*lines, strconv.Itoa(line))
		}
	}
	var expandable string // the part that Compose would expand
	if m := quotedValue().FindStringSubmatch(text); m != nil {
		value = strings.ReplaceAll(m[1], `\'`, "'") + doubleQuoteEscapes.Replace(m[2])
		expandable = dropEscapes.Replace(m[2])
		note(&f.escaped, foreignEscape().MatchString(expandable))
		note(&f.continued, strings.Contains(expandable, "\\\n"))
	} else {
		value = strings.Trim(inlineComment().ReplaceAllString(text, ""), blanks)
		expandable = value
		note(&f.quoted, strings.HasPrefix(value, `"`) || strings.HasPrefix(value, "'"))
		note(&f.continued, strings.HasSuffix(text, `\`))
		aroundValue := strings.Replace(value, readfile.Value([]byte(value)), "", 1)
		f.noteInvisible(line, aroundValue)
	}
	note(&f.expanding, name != "PATH" && strings.Contains(expandable, "${"))
	note(&f.pathRefs, hasUnexpandedPath(name, expandable))
	return value
}

func (f *envFile) noteInvisible(line int, text string) {
	if name := diag.FirstInvisible(text); name != "" && f.invisible == "" {
		f.invisible = "line " + strconv.Itoa(line) + " contains " + name
	}
}

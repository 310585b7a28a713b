package errortext

import (
	"regexp"
	"strings"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// rank says how well a line explains a failure. A higher rank is better.
type rank int

const (
	rankBlank     rank = iota
	rankContext        // a stack frame, a quoted statement or a progress meter
	rankWarning        // a message that does not stop a program
	rankPlain          // any line that no rule matches
	rankSummary        // says only that something else has failed
	rankMention        // contains a word such as "failed"
	rankLabelled       // has a label such as "error:"
	rankSystem         // quotes an error of the operating system or the network
	rankDiagnosis      // an exception, or the error message of a known program
)

// rules rank the lines. The first rule that matches a line applies.
var rules = []struct {
	rank    rank
	pattern func() *regexp.Regexp
}{
	{rankContext, anyOf(
		`^(at \S+ ?\(|at \S+:\d+|from \S+:\d+|#\d+ |File "|\.\.\. \d+ |thrown in |Suppressed: )`,
		`^(Traceback \(|Stack trace:|PHP Stack trace:|PHP +\d+\. |During handling of|The above exception|Node\.js v\d)`,
		`^(throw|raise|except) `,
		`^(LINE \d+|DETAIL|HINT|CONTEXT|QUERY|STATEMENT):`,
		`^(% Total|Dload) `,
		`^\PL*$`,
	)},
	{rankWarning, anyOf(`^(\S+ ){0,3}\[?(?i:warn|warning|notice|deprecated|info|debug)\b`, `^\S+ \w+Warning: `)},
	{rankSummary, anyOf(
		`^rsync error: `,
		`^rsync: (connection unexpectedly closed|.*Broken pipe)`,
		`current transaction is aborted`,
		`^subprocess\.CalledProcessError: `,
		`^Error: Command failed`,
		`^make(\[\d+\])?: \*\*\* .* Error \d+`,
	)},
	{rankDiagnosis, anyOf(
		`(^|: )(ERROR|FATAL|PANIC):  `, // PostgreSQL prints two spaces.
		`^psql: error: `,
		`^(PHP )?(Fatal|Parse) error: `,
		`^\S+:\d+:in .* \([A-Z][\w:]*\)$`,                     // Ruby
		`^[A-Z]\w*(::[A-Z]\w*)+: `,                            // Ruby's rake
		`^(Exception in thread|Caused by:) `,                  // Java
		`\w(Error|Exception)( \[\w+\])?: `,                    // most languages
		`^([a-z]\w*\.)+[A-Z]\w*(Error|Exception)$`,            // Java, without a message
		`curl: \(\d+\) `, `^rsync: `, `^@ERROR: `, `^panic: `, // curl, rsync, its daemon, and Go
	)},
	{rankSystem, anyOf(`(?i)no such file|permission denied|no space left|read-only file system|quota exceeded|command not found|: not found$` +
		`|connection (refused|timed out|reset)|no route to host|could not resolve|out of memory|cannot allocate`)},
	{rankLabelled, anyOf(`(?i:\b(error|fatal)( \[\w+\])?:)`, `\b(ERROR|FATAL|CRITICAL)\b`)},
	{rankPlain, anyOf(`(?i)\b(0|no) (errors?|failed)\b`, `(?i)\b(errors?|failed)[:=] ?0\b`)},
	{rankMention, anyOf(`(?i)\b(error|failed|cannot|can't|could not|unable to|denied|invalid|timed out)\b`)},
}

var (
	stackFrame = lazyregexp.New(`^at \S.*:\d+\)?( \{)?$`) // of Node.js or Java

	// pythonException matches the line that ends a traceback. The name of the class need not contain "Error".
	pythonException = lazyregexp.New(`^(\w+\.)*[A-Z]\w*(: |$)`)

	// programMessage matches a line that begins with the name of a program, but not a property such as "code: 'x'".
	programMessage = lazyregexp.New(`^[a-z./][\w./-]*: [^'"]`)

	// cleanupMessage matches the programs that often fail when a script cleans up after the real error.
	cleanupMessage = lazyregexp.New(`^(rm|rmdir): `)
)

func anyOf(patterns ...string) func() *regexp.Regexp {
	return lazyregexp.New(strings.Join(patterns, "|"))
}

// Explanation returns the line of a program's output that best explains why the program failed, without surrounding
// space. Among equally good lines it returns the last, because programs often survive their earlier errors. It returns
// "" if all lines are blank.
func Explanation(lines []string) string {
	best, bestRank := "", rankBlank
	inTraceback := false
	for i, line := range lines {
		line = VisiblePart(line)
		r := rankOf(line)
		switch {
		case strings.HasPrefix(line, `File "`):
			inTraceback = true
		case inTraceback && pythonException().MatchString(line):
			inTraceback = false
			r = asException(r)
		case i+1 < len(lines) && stackFrame().MatchString(VisiblePart(lines[i+1])) && r >= rankLabelled:
			r = rankDiagnosis
		}
		if r >= bestRank || isNewFailure(line, r) {
			best, bestRank = line, r
		}
	}
	return best
}

// isNewFailure reports whether a line is a program's own report of a system error. A script that has reached this
// program has survived its earlier errors, however well they were described.
func isNewFailure(line string, r rank) bool {
	return r == rankSystem && programMessage().MatchString(line) && !cleanupMessage().MatchString(line)
}

// asException returns the rank of a line that is known to be an exception.
func asException(r rank) rank {
	if r == rankSummary {
		return r
	}
	return rankDiagnosis
}

// VisiblePart removes surrounding space, and the progress meter that may precede a message on the same line.
func VisiblePart(line string) string {
	line = strings.TrimSpace(line)
	line = line[strings.LastIndexByte(line, '\r')+1:]
	if start := strings.Index(line, "curl: ("); start > 0 && strings.Contains(line[:start], "--:--") {
		line = line[start:]
	}
	return strings.TrimSpace(line)
}

func rankOf(line string) rank {
	if line == "" {
		return rankBlank
	}
	if stackFrame().MatchString(line) {
		return rankContext
	}
	for _, rule := range rules {
		if rule.pattern().MatchString(line) {
			return rule.rank
		}
	}
	return rankPlain
}

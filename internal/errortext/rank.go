package errortext

import (
	"regexp"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// rank says how well a line explains a failure. A higher rank is better. Each rule has a sample in testdata/failures.txt.
type rank int

const (
	rankContext   rank = iota + 1 // a stack frame, a quoted statement or a progress meter
	rankProgress                  // says what the program is doing, or what has succeeded
	rankWarning                   // a message that does not stop a program
	rankHint                      // advice that accompanies an error
	rankPlain                     // any line that no rule matches
	rankSummary                   // says only that something has failed, but not why
	rankMention                   // contains a word such as "cannot"
	rankLabelled                  // has a level such as "error:"
	rankSystem                    // quotes an error of the operating system or the network
	rankDiagnosis                 // an exception, or the error message of a known program
)

// rankOf ranks a line without regard to its neighbours. The first rule that matches applies.
func rankOf(l line) rank {
	isSystem := slices.ContainsFunc(systemErrors, func(text string) bool { return strings.Contains(l.words, text) }) ||
		strings.HasSuffix(l.message, ": not found")
	switch {
	case context().MatchString(l.message), stackFrame().MatchString(l.message):
		return rankContext
	case l.has(survivalWords), l.level == levelWarning, warningClass().MatchString(l.message):
		return rankWarning
	case l.level == levelInfo && isSystem && programMessage().MatchString(l.message):
		return rankMention // A wrapper logs the output of its child.
	case l.level == levelInfo:
		return rankProgress
	case hint().MatchString(l.message):
		return rankHint
	case consequence().MatchString(l.message):
		return rankSummary
	case !isSystem && noErrors().MatchString(l.words) && !someErrors().MatchString(l.words):
		return rankProgress
	case !isSystem && l.isSummary():
		return rankSummary
	case diagnosis().MatchString(l.message):
		return rankDiagnosis
	case cleanupMessage().MatchString(l.message):
		return rankMention
	case isSystem:
		return rankSystem
	case l.level == levelError:
		return rankLabelled
	case l.has(faultWords), l.has(failureWords):
		return rankMention
	case l.has(successWords), activity().MatchString(l.message):
		return rankProgress
	}
	return rankPlain
}

// isSummary reports whether a line counts errors, or reports a failure without a reason.
func (l line) isSummary() bool {
	return someErrors().MatchString(l.words) || exitStatus().MatchString(l.message) || resultColumn().MatchString(l.message) ||
		l.has(closingWords) || l.has(workWords) && bareFailure().MatchString(l.message)
}

// endsAfterError reports whether a line is a summary that directly follows the error, such as a wrapper's message.
func (l line) endsAfterError() bool {
	return l.rank == rankSummary && (exitStatus().MatchString(l.message) || l.has(closingWords))
}

// isSpecific reports whether an error message says more than a heading or a code does.
func (l line) isSpecific() bool { return l.has(faultWords) || l.wordCount() >= 7 }

// The phrases are compared with line.words.
var (
	// systemErrors may end within a word.
	systemErrors = phrases(`no such file, is a directory, not a directory, permission denied, operation not permitted,
		no space left, read-only file system, quota exceeded, input/output error, too many open files, command not found,
		connection refused, connection timed out, connection reset, no route to host, network is unreachable,
		could not resolve, name or service not known, out of memory, cannot allocate, segmentation fault`)

	// faultWords say what is wrong, whereas failureWords only say that something is wrong.
	faultWords = phrases(`not, no such, no valid, cannot, can't, couldn't, doesn't, isn't, unable to, failed to, denied,
		refused, rejected, forbidden, unauthorized, invalid, illegal, bad, unknown, unrecognized, unexpected, unsupported,
		undefined, unbound, missing, must, too many, too large, already exists, locked, conflict, mismatch, corrupt,
		corrupted, expired, exceeded, timed out, killed`)
	failureWords = phrases(`error, failed, failure, exception, panicked`)

	survivalWords = phrases(`retrying, will retry, trying again, ignoring, continuing, skipping, falling back, non-fatal`)
	successWords  = phrases(`ok, done, finished, completed, succeeded, success, successful, successfully, started`)

	// closingWords end a program after its errors, or refer to them.
	closingWords = phrases(`previous error, previous errors, error above, errors above, see above,
		errors were encountered, with errors, compilation errors, compilation aborted, exiting now`)

	// workWords name what a job does as a whole. "The backup failed" is a summary, but "authentication failed" is a cause.
	workWords = phrases(`backup, build, command, compilation, deploy, deployment, dump, execution, export, import, job,
		migration, operation, pipeline, process, rake, restore, run, script, step, sync, task, test, tests, update, upload`)
)

// These patterns are compared with line.words.
var (
	noErrors   = anyOf(` (0|no) (errors?|failed|failures) `, ` (errors?|failed|failures)[= ]0 `)
	someErrors = anyOf(` [1-9]\d* (\w+ )?(errors|failures) `, ` 1 (\w+ )?error `, ` [1-9]\d* (\w+ )?failed (\d|in \d|$)`, ` (errors?|failed|failures)=[1-9]`)
)

// These patterns are compared with line.message.
var (
	context = anyOf(
		`^(at \S+ ?\(|at \S+:\d+|from \S+:\d+|#\d+ |File "|\.\.\. \d+ |thrown in |Suppressed: |Calls: )`,
		`^(Traceback \(|(PHP )?Stack trace:|PHP +\d+\. |During handling of|The above exception|Node\.js v\d)`,
		`^((throw|raise|except) |\++ |\d+ \| )`, // source code, and the trace of a shell
		`^(LINE \d+|DETAIL|HINT|CONTEXT|QUERY|STATEMENT):`,
		`^((% Total|Dload) |[\d.kMG :%-]+$|.*\d% ?[|(\[]|.*\] +\d+%)`, // progress meters
		`^\PL*$`,
	)
	stackFrame = lazyregexp.New(`^at \S.*:\d+\)?( \{)?$`) // of Node.js or Java

	// activity matches a line such as "Copying the files".
	activity = anyOf(`^(\S+: )?\W*[A-Za-z][a-z]*([^h]|[^t]h)ing `, `\.\.\.$`)

	warningClass = lazyregexp.New(`^(\S+ ){1,2}\w+Warning: `)

	hint = anyOf(
		`(?i)^(\S+: )?(hint|note|help|detail|usage):`,
		`^(Try|See|Please|Did you mean|For more|More details)\b`,
	)

	// consequence matches messages that look like a diagnosis, but only follow from an earlier error.
	consequence = anyOf(
		`^rsync error: `,
		`^rsync: (connection unexpectedly closed|.*Broken pipe)`,
		`current transaction is aborted`,
		`^Error: Command failed`,
		`(?i)^(\S+: )?(aborting|exiting|giving up|something went wrong)( after \d.*)?\W*$`,
		`(?i)\b(an error (has )?occurred\W*|error (running|executing) [^:]*)$`,
	)

	// exitStatus matches a wrapper's report that its child has ended.
	exitStatus = anyOf(
		`(?i)\b(exit(ed|ing)?( with)?( non-zero| error| exit| return)*|(child|command|process|script) returned( an error)?) (status|code)[ :=(]*-?\d+\W*$`,
		`returned \d+ exit status$`,
		`^\S+ \*\*\* .*Error \d+$`, // make
	)

	// bareFailure matches the end of a line that may say where or when something has failed, but not why.
	bareFailure = lazyregexp.New(`(?i)\b(failed|aborted|halted|unsuccessful|not successful|(not|unable to) (complete|finish))` +
		`( (to|the|for|on|in|at|after) ([^:,;]|:\d)*)?(\W+(see|check|please|aborting|exiting|giving up)\b.*)?\W*$`)

	// resultColumn matches a row in a list of steps, such as "orders ....... FAILED".
	resultColumn = lazyregexp.New(`\.{4} *\[?(ERROR|FAIL)[^:]*$`)

	diagnosis = anyOf(
		`(^|: )(ERROR|FATAL|PANIC):  `, // PostgreSQL prints two spaces.
		`^psql: error: `,
		`^(PHP )?(Fatal|Parse) error: `,
		`^\S+:\d+:in .* \([A-Z][\w:]*\)$`,                     // Ruby
		`^[A-Z]\w*(::[A-Z]\w*)+: `,                            // Ruby's rake
		`^(Exception in thread|Caused by:) `,                  // Java
		`\w(Error|Exception)( \[\w+\])?: `,                    // most languages
		`^([a-z]\w*\.)+[A-Z]\w*(Error|Exception)$`,            // Java, without a message
		`curl: \(\d+\) `, `^rsync: `, `^@ERROR: `, `^panic: `, // curl, rsync, its daemon, and Go
	)

	// pythonException matches the line that ends a traceback.
	pythonException = lazyregexp.New(`^(\w+\.)*[A-Z]\w*(: |$)`)

	// programMessage matches a line that begins with the name of a program, but not a property such as "code: 'x'".
	programMessage = lazyregexp.New(`^[a-z./][\w./-]*: [^'"]`)

	// cleanupMessage matches the programs that often fail when a script cleans up after the real error.
	cleanupMessage = lazyregexp.New(`^(rm|rmdir): `)
)

func anyOf(patterns ...string) func() *regexp.Regexp {
	return lazyregexp.New(strings.Join(patterns, "|"))
}

// phrases splits a list at its commas.
func phrases(list string) []string {
	return strings.Split(strings.Join(strings.Fields(list), " "), ", ")
}

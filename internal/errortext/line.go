package errortext

import (
	"slices"
	"strings"
	"unicode"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// line is a line of a program's output, divided into the parts that the rules look at.
type line struct {
	text    string // what is shown to the user
	time    string // the time stamp at the beginning, in whole seconds
	level   level
	message string // text without the time stamp, and without a level that directly follows the time stamp
	indent  int    // of message
	words   string // of message, in lower case, each between spaces

	rank      rank
	inWarning bool // the line is an exception that was logged as part of a warning
}

// level is the severity that a line claims for itself.
type level int

const (
	levelNone level = iota
	levelInfo
	levelWarning
	levelError
)

var levels = map[string]level{
	"trace": levelInfo, "debug": levelInfo, "dbg": levelInfo, "info": levelInfo, "inf": levelInfo,
	"notice": levelWarning, "warn": levelWarning, "warning": levelWarning, "wrn": levelWarning, "deprecated": levelWarning,
	"err": levelError, "erro": levelError, "error": levelError, "fatal": levelError, "fata": levelError, "severe": levelError,
	"crit": levelError, "critical": levelError, "emerg": levelError, "panic": levelError,
}

var (
	// timeStamp matches a time of day, with an optional date before it. The first group ends with the seconds.
	timeStamp = lazyregexp.New(`^(\[?(?:(?:[\d/.-]{8,10}|(?:\w{3} ){1,2} ?\d+)[T _])?\d\d:\d\d:\d\d)(?:[.,]\d+)?(?:Z| ?[+-]\d\d:?\d\d| UTC)?\]?:? ?`)

	// leadingLevel matches a word that may be a level, but not a label such as "ERROR:", which belongs to the message.
	leadingLevel = lazyregexp.New(`^(?:- )?(?:\[ ?([a-zA-Z]+) ?\]:?|([A-Z]+))(?: -)? `)

	// levelCandidate matches the places where log formats put their level. Each alternative has the word as its group.
	levelCandidate = anyOf(
		`(?i:(?:level|lvl|severity)"?[=:] ?"?)(\w+)`, // level=warn, and JSON
		`\[(?:\w*:)? ?([a-zA-Z]+) ?\]`,               // [warn]
		`(?:^|[ .|:@(\[])([A-Z]{3,8})\b`,             // WARN
		`(?:^| )([a-zA-Z]+)(?: ?\[\w+\])?:`,          // warning:
		`^(?:npm |yarn )?([a-z]+)(?: |$)`,            // warn
	)
)

// parse divides a line into its parts. It does not set the rank.
func parse(text string) line {
	text = VisiblePart(text)
	l := line{text: strings.TrimSpace(text)}
	if stamp := timeStamp().FindStringSubmatch(text); stamp != nil {
		l.time, text = stamp[1], text[len(stamp[0]):]
	}
	l.level = levelOf(strings.TrimSpace(text))
	if m := leadingLevel().FindStringSubmatch(text); m != nil && levels[strings.ToLower(m[1]+m[2])] != levelNone {
		text = text[len(m[0]):]
	}
	l.message = strings.TrimSpace(text)
	l.indent = len(text) - len(l.message)
	l.words = " "
	for word := range strings.FieldsSeq(strings.ToLower(strings.ReplaceAll(l.message, "...", " "))) {
		l.words += strings.Trim(word, ".,:;!()[]") + " " // A path or a quoted name remains a different word.
	}
	return l
}

// levelOf returns the first level that a line names. A later one is part of the message.
func levelOf(text string) level {
	for _, groups := range levelCandidate().FindAllStringSubmatch(text, -1) {
		if found := levels[strings.ToLower(strings.Join(groups[1:], ""))]; found != levelNone {
			return found
		}
	}
	return levelNone
}

// has reports whether the message contains one of the phrases as whole words.
func (l line) has(phrases []string) bool {
	return slices.ContainsFunc(phrases, func(phrase string) bool { return strings.Contains(l.words, " "+phrase+" ") })
}

func (l line) wordCount() int { return strings.Count(l.words, " ") - 1 }

// VisiblePart removes trailing space, the left side of a frame, and the progress meter that may precede a message on the
// same line. It keeps the indentation.
func VisiblePart(text string) string {
	text = strings.TrimRightFunc(text, unicode.IsSpace)
	text = text[strings.LastIndexByte(text, '\r')+1:]
	if start := strings.Index(text, "curl: ("); start > 0 && strings.Contains(text[:start], "--:--") {
		text = text[start:]
	}
	return strings.TrimLeft(text, "│╷╵")
}

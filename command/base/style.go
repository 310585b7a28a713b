package base

import (
	"strings"

	"github.com/yacron2/yacron2/api"
)

// Style is what a terminal adds to the output: colours, fitting and short IDs. The zero style is that of a pipe or a file.
type Style struct {
	isTerminal bool
	hasColours bool
	width      int // in characters; 0 for no limit
}

// Style returns the style of the standard output.
func (e *Env) Style() Style {
	if !e.Terminal(e.Stdout) {
		return Style{}
	}
	term := e.Getenv("TERM") // The consoles of Windows do not set it, and may not know the sequences.
	s := Style{isTerminal: true, hasColours: term != "" && term != "dumb" && e.Getenv("NO_COLOR") == ""}
	if e.Width != nil {
		s.width = e.Width()
	}
	return s
}

// CauseIndent begins a line that explains the line above it.
const CauseIndent = "  "

// Colour is the parameter of an ANSI sequence, or "" for no colour.
type Colour string

// The colours of states and headlines.
const (
	Red    Colour = "31"
	Green  Colour = "32"
	Yellow Colour = "33"
	cyan   Colour = "36"
)

// StateColours has the colour of each word with which the description of a state can begin.
var StateColours = map[string]Colour{
	api.OutcomeSuccess: Green, "succeeded": Green, "ok": Green, api.PeerAgreed: Green,

	api.OutcomeFailure: Red, "failed": Red, api.OutcomeLost: Red, api.PeerUnreachable: Red,
	api.ConditionFailing: Red, api.ConditionStopped: Red, api.ConditionMissed: Red, api.ConditionOverdue: Red,

	api.OutcomeCancelled: Yellow, api.OutcomeNotYet: Yellow, "skipped": Yellow, api.PeerDrifted: Yellow,
	api.ConditionPaused: Yellow, api.ConditionWaiting: Yellow, api.ConditionBlocked: Yellow, api.ConditionLongRunning: Yellow,

	api.RecordRunning: cyan,
}

// Paint colours a text, which must not contain control sequences.
func (s Style) Paint(c Colour, text string) string {
	if !s.hasColours || c == "" {
		return text
	}
	return "\x1b[" + string(c) + "m" + text + "\x1b[0m"
}

// state colours a text that begins with the name of a state.
func (s Style) state(text string) string {
	word, _, _ := strings.Cut(text, " ")
	return s.Paint(StateColours[strings.TrimRight(word, ",:;")], text)
}

// RunID returns the ID of a run, or its short form on a terminal.
func (s Style) RunID(id string) string {
	if !s.isTerminal {
		return id
	}
	return id[max(0, len(id)-ShortIDLength):]
}

// ShortIDLength is the number of digits in a short run ID. They are the last digits, because the first ones encode the time.
const ShortIDLength = 8

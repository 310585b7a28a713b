package command

import (
	"strings"

	"github.com/yacron2/yacron2/api"
)

// style is what a terminal adds to the output: colours, fitting and short IDs. The zero style is that of a pipe or a file.
type style struct {
	isTerminal bool
	hasColours bool
	width      int // in characters; 0 for no limit
}

// style returns the style of the standard output.
func (e *Env) style() style {
	if !e.Terminal(e.Stdout) {
		return style{}
	}
	term := e.Getenv("TERM") // The consoles of Windows do not set it, and may not know the sequences.
	s := style{isTerminal: true, hasColours: term != "" && term != "dumb" && e.Getenv("NO_COLOR") == ""}
	if e.Width != nil {
		s.width = e.Width()
	}
	return s
}

// causeIndent begins a line that explains the line above it.
const causeIndent = "  "

// colour is the parameter of an ANSI sequence, or "" for no colour.
type colour string

const (
	red    colour = "31"
	green  colour = "32"
	yellow colour = "33"
	cyan   colour = "36"
)

// stateColours has the colour of each word with which the description of a state can begin.
var stateColours = map[string]colour{
	api.OutcomeSuccess: green, "succeeded": green, "ok": green, api.PeerAgreed: green,

	api.OutcomeFailure: red, "failed": red, api.OutcomeLost: red, api.PeerUnreachable: red,
	api.ConditionFailing: red, api.ConditionStopped: red, api.ConditionMissed: red, api.ConditionOverdue: red,

	api.OutcomeCancelled: yellow, api.OutcomeNotYet: yellow, "skipped": yellow, api.PeerDrifted: yellow,
	api.ConditionPaused: yellow, api.ConditionWaiting: yellow, api.ConditionBlocked: yellow, api.ConditionLongRunning: yellow,

	api.RecordRunning: cyan,
}

// paint colours a text, which must not contain control sequences.
func (s style) paint(c colour, text string) string {
	if !s.hasColours || c == "" {
		return text
	}
	return "\x1b[" + string(c) + "m" + text + "\x1b[0m"
}

// state colours a text that begins with the name of a state.
func (s style) state(text string) string {
	word, _, _ := strings.Cut(text, " ")
	return s.paint(stateColours[strings.TrimRight(word, ",:;")], text)
}

// runID returns the ID of a run, or its short form on a terminal.
func (s style) runID(id string) string {
	if !s.isTerminal {
		return id
	}
	return id[max(0, len(id)-shortIDLength):]
}

// shortIDLength is the number of digits in a short run ID. They are the last digits, because the first ones encode the time.
const shortIDLength = 8

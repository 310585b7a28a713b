package lease

import (
	"encoding/json"
	"strings"
)

// OneLine shortens a server's message for the log: it collapses white space, truncates the text to
// limit bytes, and appends "..." if it was longer.
func OneLine(text string, limit int) string {
	text = strings.Join(strings.Fields(text), " ")
	if len(text) > limit {
		text = strings.ToValidUTF8(text[:limit], "") + "..."
	}
	return text
}

// JSON encodes a value that consists of strings, integers, booleans, and times with four-digit years,
// which cannot fail. Do not use it for other types.
func JSON(v any) []byte {
	data, _ := json.Marshal(v)
	return data
}

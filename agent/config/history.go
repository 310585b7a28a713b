package config

import (
	"cmp"
	"math"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/config/tree"
)

// History limits what the data directory keeps of past runs.
type History struct {
	MaxAge    time.Duration // at least a minute
	MaxSize   int64         // bytes of records and output together, at least 1 MiB; 0: the smaller of 1 GiB and a tenth of the file system
	MaxOutput int64         // bytes of output of one run, at least 1 KiB

	KeepStdout bool // of the jobs that do not set captureStdout
}

// readSizes reads the sizes of the history section, which may be nil.
func (h *History) readSizes(out *collector, s *tree.Node) {
	h.MaxSize = sizeOf(out, s.Get("maxSize"), "history.maxSize", "1M")
	h.MaxOutput = sizeOf(out, cmp.Or(s.Get("maxOutput"), &tree.Node{Text: *fileKeys.key("history").key("maxOutput").fallback}), "history.maxOutput", "1K")
}

// noteAgeWithoutUnit notes a maxAge that is a plain number, which many take for days. n may be nil.
func noteAgeWithoutUnit(out *collector, n *tree.Node) {
	if _, isNumber := parseInt(textOr(n, "")); isNumber {
		message := tree.Spell(n, "maxAge") + " has no unit, so records and output are kept for " + n.Text + " seconds"
		out.Note(n.Pos, "history.maxAge", message, "write "+n.Text+"d for days, or "+n.Text+"s for seconds")
	}
}

// sizeOf reads a number of bytes, and reports one below least. It returns 0 if n is absent or invalid.
func sizeOf(out *collector, n *tree.Node, key, least string) int64 {
	if !n.Is(tree.Scalar) {
		return 0
	}
	low, _ := parseBytes(least)
	switch bytes, ok := parseBytes(n.Text); {
	case !ok || bytes < low:
		out.must(n, key, "at least "+least+", in bytes or with K, M, G or T, such as 512M")
	case bytes >= math.MaxInt64:
		out.must(n, key, "less than "+sizeLimit)
	default:
		return int64(bytes)
	}
	return 0
}

// sizeLimit is the smallest size that an int64 cannot hold.
const sizeLimit = "8388608T"

// sizeUnits are the letters after a number of bytes, as powers of 1,024.
const sizeUnits = "KMGT"

// parseBytes reads a number of bytes with an optional binary unit, such as 512M or 1.5GiB.
func parseBytes(text string) (float64, bool) {
	text = strings.ToUpper(strings.TrimSpace(text))
	text = strings.TrimSuffix(strings.TrimSuffix(text, "B"), "I")
	unit := 1.0
	if text != "" {
		if i := strings.IndexByte(sizeUnits, text[len(text)-1]); i >= 0 {
			unit, text = math.Pow(1024, float64(i+1)), text[:len(text)-1]
		}
	}
	number, ok := parseFloat(strings.TrimSpace(text))
	return number * unit, ok && number >= 0
}

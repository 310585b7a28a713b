package config

import (
	"github.com/yacron2/yacron2/internal/lists"

	"cmp"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/timetext"
)

// decoder converts checked nodes to typed values, and looks up what they refer to on this machine.
type decoder struct {
	*collector
	ambiguities   ambiguityRule
	disk          *disk
	host          *hostCache
	checkTemplate func(text string) error // see Sources
	checkTLS      CheckTLS
	trial         bool // see Sources
	templates     memo[string, *string]
	checkedURLs   memo[Secret, struct{}]
	values        map[*tree.Node]any // see shared
}

// shared returns what read makes of a node, and the same value for all jobs that inherit the node.
// A value with problems is read again, because they are counted for each job.
func shared[T any](d *decoder, n *tree.Node, read func() *T) *T {
	v, known := d.values[n].(*T)
	if problems := d.Count(); !known {
		if v = read(); d.Count() == problems {
			d.values[n] = v
		}
	}
	return v
}

// decode stores each key of a mapping, or its default, in the field of the same name of the struct
// that to points to. path is that of the mapping, with a trailing dot. The caller handles keys without
// a field and unsupported types. The checker has already reported malformed values.
func (d *decoder) decode(n *tree.Node, f *field, path string, to any) {
	v := reflect.ValueOf(to).Elem()
	indexes := targets(v.Type(), f)
	for _, k := range f.keys {
		index, ok := indexes[k.name]
		switch {
		case !ok:
		case k.fallback != nil:
			d.store(&tree.Node{Text: *k.fallback}, k, path, v.Field(index))
		case k.implied:
			d.store(&tree.Node{Kind: tree.Mapping}, k, path, v.Field(index))
		}
	}
	d.overlay(n, f, path, to)
}

// decoded returns a new value that decode has filled.
func decoded[T any](d *decoder, n *tree.Node, f *field, path string) *T {
	to := new(T)
	d.decode(n, f, path, to)
	return to
}

// overlay is decode without the fallbacks.
func (d *decoder) overlay(n *tree.Node, f *field, path string, to any) {
	v := reflect.ValueOf(to).Elem()
	indexes := targets(v.Type(), f)
	for _, e := range n.Members() {
		if index, ok := indexes[e.Key]; ok && !e.Value.Bad {
			d.store(e.Value, f.key(e.Key), path, v.Field(index))
		}
	}
}

// store stores one value and checks its range.
func (d *decoder) store(n *tree.Node, k *field, path string, v reflect.Value) {
	key := path + k.name
	inRange := func(x float64) float64 {
		if !k.bounds.allow(x) {
			be := cmp.Or(k.bounds.text, k.bounds.numbers("above ", "at least "))
			if k.kind == durationKind && isDigit(be, len(be)-1) {
				be += " seconds"
			}
			d.must(n, key, be)
		}
		return x
	}
	switch to := v.Addr().Interface().(type) {
	case *bool:
		boolOf(n, to)
	case *int:
		if x, ok := intOf(n); ok {
			inRange(float64(x))
			*to = x
		}
	case *float64:
		if x, ok := parseFloat(n.Text); ok {
			*to = inRange(x)
		}
	case *time.Duration:
		if x, ok := k.seconds(n.Text); ok {
			*to = seconds(inRange(x))
		}
	case **string:
		*to = d.template(key, n)
	case *Secret:
		*to = secretOf(n)
	case *[]int:
		*to = d.exitCodes(n, k, key)
	case *[]string:
		if n.Kind == tree.List {
			*to = texts(n.Items)
		}
	default:
		switch {
		case n.Kind == tree.Mapping && v.Kind() == reflect.Struct:
			d.decode(n, k, key+".", v.Addr().Interface())
		case n.Kind == tree.Scalar && v.Kind() == reflect.String && (n.Text != "" || k.fallback == nil || k.empty):
			v.SetString(n.Text)
		}
	}
}

// exitCodes reads a list of exit codes other than 0, and checks their range. The result is sorted and has no duplicates.
func (d *decoder) exitCodes(n *tree.Node, k *field, key string) (set []int) {
	for _, item := range n.Items {
		x, ok := intOf(item)
		if ok && (x == 0 || !k.elem.bounds.allow(float64(x))) {
			d.must(item, key, k.elem.bounds.text)
		}
		set = append(set, x)
	}
	slices.Sort(set)
	return slices.Compact(set)
}

// lastKey returns the last part of a path of keys.
func lastKey(path string) string { return path[strings.LastIndexByte(path, '.')+1:] }

type binding struct {
	to   reflect.Type
	from *field
}

var bindings sync.Map // by binding: what targets returns

// targets returns the indexes of the struct fields that take the keys of a mapping.
func targets(to reflect.Type, from *field) map[string]int {
	if known, ok := bindings.Load(binding{to, from}); ok {
		return known.(map[string]int)
	}
	indexes := map[string]int{}
	for _, k := range from.keys {
		name := cmp.Or(k.target, diag.PlainWord(k.name))
		if f, ok := to.FieldByNameFunc(func(s string) bool { return strings.EqualFold(s, name) }); ok {
			indexes[k.name] = f.Index[0]
		}
	}
	bindings.Store(binding{to, from}, indexes)
	return indexes
}

// boolOf stores the value of n if it is a boolean.
func boolOf(n *tree.Node, to *bool) {
	if v, ok := parseBool(textOr(n, "")); ok {
		*to = v
	}
}

func intOf(n *tree.Node) (int, bool) { return parseInt(textOr(n, "")) }

// textOr returns the text of a key, or a default if the key is absent or blank.
func textOr(n *tree.Node, fallback string) string {
	if n == nil || n.Text == "" {
		return fallback
	}
	return n.Text
}

// parseBool accepts the spellings of YAML 1.1 and 1 and 0, in any case.
func parseBool(text string) (value, ok bool) {
	switch strings.ToLower(text) {
	case "yes", "true", "on", "1", "y":
		return true, true
	case "no", "false", "off", "0", "n":
		return false, true
	}
	return false, false
}

// parseInt accepts a sign, decimal digits (leading zeros stay decimal) and
// underscores between digits.
func parseInt(text string) (int, bool) {
	if !isDigit(strings.TrimLeft(text, "+-"), 0) || strings.HasSuffix(text, "_") {
		return 0, false
	}
	n, err := strconv.Atoi(strings.ReplaceAll(text, "_", ""))
	return n, err == nil
}

func isDigit(s string, i int) bool {
	return i >= 0 && i < len(s) && s[i] >= '0' && s[i] <= '9'
}

// parseFloat accepts decimal numbers with point and exponent, underscores between
// digits, inf and nan; no hexadecimal.
func parseFloat(text string) (float64, bool) {
	for i := range len(text) {
		switch c := text[i]; {
		case c == '_':
			if !isDigit(text, i-1) || !isDigit(text, i+1) {
				return 0, false
			}
		case c == 'x' || c == 'X' || c == 'p' || c == 'P':
			return 0, false
		}
	}
	f, err := strconv.ParseFloat(strings.ReplaceAll(text, "_", ""), 64)
	if err != nil && !math.IsInf(f, 0) {
		return 0, false
	}
	return f, true
}

// parseSeconds reads a number of seconds, or a duration with units such as 1h30m.
func parseSeconds(text string) (float64, bool) {
	if d, err := timetext.ParseDuration(text); err == nil {
		return float64(d) / float64(time.Second), true // unlike d.Seconds, it rounds as the number would
	}
	return parseFloat(text)
}

// seconds reads the value of a duration.
func (f *field) seconds(text string) (float64, bool) {
	x, ok := parseSeconds(text)
	return x, ok && (!f.whole || math.Mod(x, 1) == 0)
}

// forever caps durations, so that adding one to a time cannot overflow.
const forever = 100 * 365 * 24 * time.Hour

// seconds turns a number of seconds into a duration, rounding up to a nanosecond so
// that what is above zero stays above zero.
func seconds(s float64) time.Duration {
	switch {
	case s >= forever.Seconds():
		return forever
	case s <= -forever.Seconds():
		return -forever
	}
	return time.Duration(math.Ceil(s * float64(time.Second)))
}

// number renders a number of seconds or a factor for messages, shortest form.
func number(f float64) string { return strconv.FormatFloat(f, 'g', -1, 64) }

// texts returns the text of each node. The result is never nil.
func texts(nodes []*tree.Node) []string {
	return lists.Map(nodes, func(n *tree.Node) string { return n.Text })
}

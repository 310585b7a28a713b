package report

import (
	"strings"

	gonja "github.com/nikolalohinski/gonja/v2/config"
	"github.com/nikolalohinski/gonja/v2/exec"
	"github.com/nikolalohinski/gonja/v2/tokens"
)

// none is Jinja2's None: it prints as None, is false, and has undefined attributes. undefined is a
// missing value and prints as nothing. The engine's nil cannot replace them, because reading its
// attributes is an error. Both are empty slices, so they are false and iterable.
type (
	none      []struct{}
	undefined []struct{}
)

func (none) String() string                          { return "None" }
func (none) GetAttribute(string) (*exec.Value, bool) { return exec.AsValue(undefined(nil)), true }
func (none) GetItem(any) (*exec.Value, bool)         { return exec.AsValue(undefined(nil)), true }
func (none) MarshalJSON() ([]byte, error)            { return []byte("null"), nil }

func (undefined) String() string                          { return "" }
func (undefined) GetAttribute(string) (*exec.Value, bool) { return exec.AsValue(undefined(nil)), true }
func (undefined) GetItem(any) (*exec.Value, bool)         { return exec.AsValue(undefined(nil)), true }
func (undefined) MarshalJSON() ([]byte, error)            { return []byte("null"), nil }

// noneVariable is a variable of the type none. Its name is as long as the literal that it replaces.
const noneVariable = "_nil"

// replaceNone replaces the literal none in a template with noneVariable, so that stderr == none holds without output.
// The literal would be the engine's nil, which equals only itself.
func replaceNone(text string) string {
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text) // as the lexer does before it counts positions
	replaced := []byte(text)
	var previous tokens.Type
	for stream := tokens.LexAll(text, gonja.New()); !stream.End() && !stream.IsError(); stream.Next() {
		token := stream.Current()
		namesTestOrAttribute := previous == tokens.Is || previous == tokens.Not || previous == tokens.Dot
		if token.Type == tokens.Name && token.Val == "none" && !namesTestOrAttribute {
			copy(replaced[token.Pos:], noneVariable)
		}
		previous = token.Type
	}
	return string(replaced)
}

// variables exposes the entries of a map as template attributes. A missing entry is undefined.
type variables map[string]string

func (v variables) GetAttribute(name string) (*exec.Value, bool) {
	if value, ok := v[name]; ok {
		return exec.AsValue(value), true
	}
	return exec.AsValue(undefined(nil)), true
}

func (v variables) GetItem(key any) (*exec.Value, bool) {
	name, _ := key.(string)
	return v.GetAttribute(name)
}

func isNone(v *exec.Value) bool {
	_, ok := v.Interface().(none)
	return ok || v.IsNil()
}

func isUndefined(v *exec.Value) bool {
	_, ok := v.Interface().(undefined)
	return ok || v.IsUndefined()
}

// adapt makes the engine's filters and tests recognise none and undefined.
func adapt(filters *exec.FilterSet, tests *exec.TestSet) {
	for _, name := range []string{"default", "d", "tojson", "trim", "indent"} {
		original, _ := filters.Get(name) // all are built in
		filters.Update(exec.NewFilterSet(map[string]exec.FilterFunction{
			name: func(e *exec.Evaluator, in *exec.Value, params *exec.VarArgs) *exec.Value {
				switch {
				case !isUndefined(in) && !isNone(in):
				case name == "trim" || name == "indent": // the other filters for text convert their input themselves
					in = exec.AsValue(in.String())
				case name == "tojson":
					in = exec.AsValue(nil)
				case isUndefined(in):
					in = exec.UndefinedValue(false, "")
				}
				return original(e, in, params)
			},
		}))
	}
	tests.Update(exec.NewTestSet(map[string]exec.TestFunction{
		"none": exec.TestFunction(func(_ *exec.Context, in *exec.Value, _ *exec.VarArgs) (bool, error) {
			return isNone(in), nil
		}),
		"defined": exec.TestFunction(func(_ *exec.Context, in *exec.Value, _ *exec.VarArgs) (bool, error) {
			return !in.IsError() && !isUndefined(in), nil
		}),
		"undefined": exec.TestFunction(func(_ *exec.Context, in *exec.Value, _ *exec.VarArgs) (bool, error) {
			return in.IsError() || isUndefined(in), nil
		}),
	}))
}

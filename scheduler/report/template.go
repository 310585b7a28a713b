package report

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/nikolalohinski/gonja/v2/builtins"
	gonja "github.com/nikolalohinski/gonja/v2/config"
	"github.com/nikolalohinski/gonja/v2/exec"
	"github.com/nikolalohinski/gonja/v2/loaders"
	"github.com/nikolalohinski/gonja/v2/tokens"
)

// maxRendered bounds what a template may produce, in bytes.
const maxRendered = 8 << 20

var (
	errTooLarge = fmt.Errorf("the template produces more than %d MiB", maxRendered>>20)
	errNoFiles  = errors.New("other templates cannot be included")
)

// compiledTemplate is a compiled Jinja2 template. It is safe for concurrent use.
type compiledTemplate struct {
	compiled *exec.Template
	names    []string // the variables that the template uses, which may be undefined
}

// CheckTemplate returns why text is not a template, or nil.
func CheckTemplate(text string) error {
	_, err := compile(text)
	return err
}

// compile parses a template. Unknown filters and tests are errors as well.
func compile(text string) (t *compiledTemplate, err error) {
	defer recoverAsError(&err)
	env := environment()
	names, err := inspect(text, env)
	if err != nil {
		return nil, err
	}
	compiled, err := exec.NewTemplate("template", gonja.New(), &source{text: replaceNone(text)}, env)
	if err != nil {
		if inner := errors.Unwrap(err); inner != nil {
			err = inner // the outer error repeats the whole template
		}
		return nil, err
	}
	for _, block := range compiled.Root().Blocks {
		limitDepth(block)
	}
	return &compiledTemplate{compiled: compiled, names: names}, nil
}

// render executes the template. Undefined names and their attributes render as nothing.
func (t *compiledTemplate) render(variables map[string]any) (text string, err error) {
	defer recoverAsError(&err)
	data := make(map[string]any, len(t.names)+len(variables))
	for _, name := range t.names {
		data[name] = undefined(nil)
	}
	data[noneVariable] = none(nil)
	for name, value := range variables {
		if value == nil {
			value = none(nil)
		}
		data[name] = value
	}
	out := &limitedBuilder{left: maxRendered}
	if err := t.compiled.Execute(out, exec.NewContext(data)); err != nil {
		if out.left < 0 {
			return "", errTooLarge
		}
		return "", err
	}
	return out.String(), nil
}

// recoverAsError turns a panic of the template engine into an error.
func recoverAsError(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("the template cannot be used: %v", p)
	}
}

// inspect returns the variable names that a template uses, except built-in ones. It rejects unknown
// filters and tests.
func inspect(text string, env *exec.Environment) (names []string, err error) {
	stream := tokens.LexAll(text, gonja.New())
	var previous, secondPrevious tokens.Type
	for ; !stream.End(); stream.Next() {
		token := stream.Current()
		if token.Type == tokens.Error {
			break // the parser reports a better error
		}
		if token.Type == tokens.Name {
			isTestName := previous == tokens.Is || previous == tokens.Not && secondPrevious == tokens.Is
			switch {
			case previous == tokens.Pipe && !env.Filters.Exists(token.Val):
				return nil, fmt.Errorf("unknown filter %q (line %d)", token.Val, token.Line)
			case isTestName && !env.Tests.Exists(token.Val):
				return nil, fmt.Errorf("unknown test %q (line %d)", token.Val, token.Line)
			case previous != tokens.Dot && previous != tokens.Pipe && !env.Context.Has(token.Val):
				names = append(names, token.Val)
			}
		}
		previous, secondPrevious = token.Type, previous
	}
	return names, nil
}

// source is a loader that provides a single template. The template can be read only once, so it cannot include itself.
type source struct {
	text string
	read bool
}

func (s *source) Read(string) (io.Reader, error) {
	if s.read {
		return nil, errNoFiles
	}
	s.read = true
	return strings.NewReader(s.text), nil
}

func (s *source) Resolve(name string) (string, error) {
	if name != "template" {
		return "", errNoFiles
	}
	return name, nil
}

// Inherit rejects includes.
func (s *source) Inherit(name string) (loaders.Loader, error) {
	if name != "" && name != "template" {
		return nil, errNoFiles
	}
	return s, nil
}

// limitedBuilder is a strings.Builder that takes no more than left bytes.
type limitedBuilder struct {
	strings.Builder
	left int
}

func (b *limitedBuilder) Write(p []byte) (int, error) { return b.WriteString(string(p)) }

func (b *limitedBuilder) WriteString(s string) (int, error) {
	b.left -= len(s)
	if b.left < 0 {
		return 0, errTooLarge
	}
	return b.Builder.WriteString(s)
}

// environment is the engine's default environment with Jinja2's handling of missing values. It is
// read-only.
var environment = sync.OnceValue(func() *exec.Environment {
	filters := exec.NewFilterSet(map[string]exec.FilterFunction{}).Update(builtins.Filters)
	tests := exec.NewTestSet(map[string]exec.TestFunction{}).Update(builtins.Tests)
	adapt(filters, tests)
	return &exec.Environment{
		Context:           exec.EmptyContext().Update(builtins.GlobalFunctions).Update(builtins.GlobalVariables),
		Filters:           filters,
		Tests:             tests,
		ControlStructures: limitedTags(),
		Methods:           builtins.Methods,
	}
})

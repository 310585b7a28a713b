package shelltext

import (
	"fmt"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// maxSize is the size in bytes up to which a text is parsed. The syntax tree can be a hundred times as large as the text.
const maxSize = 1 << 20

// script is a parsed text.
type script struct {
	text       string
	file       *syntax.File
	statements []statement // including the nested ones, in the order of the text
	pipelines  []pipeline

	functions map[string]bool // the functions that the text defines
	loadsCode bool            // The text runs code that is not part of it, with . or eval.

	// These fields describe how the text sets options itself.
	setsErrExit, endsWithoutErrExit bool
	namesPipefail                   bool
	judgesPipelines                 bool // The text sets pipefail, or reads the code of each part from PIPESTATUS.
}

// statement is a statement together with its place.
type statement struct {
	*syntax.Stmt
	place
	next *syntax.Stmt // the following statement of the same list, or nil
}

// place describes what surrounds a node.
type place struct {
	inCondition bool // of if, while, until or !
	inFunction  bool
	isHandled   bool // A failure does not end the shell, because the exit code is tested or ignored.
	inArgument  bool // The code of a command substitution is ignored here.

	withoutErrExit bool // The text has turned -e off before the statement.
}

// parse reads a text. The parser limits the nesting, and thereby all recursion in this package.
func parse(text string) (*script, error) {
	if len(text) > maxSize {
		return nil, fmt.Errorf("it is longer than %d MiB", maxSize>>20)
	}
	file, err := syntax.NewParser(syntax.KeepComments(true)).Parse(strings.NewReader(text), "")
	if err != nil {
		return nil, err
	}
	s := &script{text: text, file: file, functions: make(map[string]bool)}
	s.visitChildren(file, place{})
	s.pipelines = pipelinesOf(s.statements)
	return s, nil
}

// visitChildren records all nodes below a node.
func (s *script) visitChildren(parent syntax.Node, outer place) {
	_, joinsParts := parent.(*syntax.BinaryCmd)
	previous := -1 // an index in s.statements
	syntax.Walk(parent, func(n syntax.Node) bool {
		if n == nil || n == parent {
			return true
		}
		p := outer.of(n, parent)
		switch n := n.(type) {
		case *syntax.Stmt:
			if previous >= 0 && !joinsParts {
				s.statements[previous].next = n
			}
			previous, p.withoutErrExit = len(s.statements), s.endsWithoutErrExit
			s.statements = append(s.statements, statement{Stmt: n, place: p})
		case *syntax.CallExpr:
			s.recordCall(s.wordsOf(n))
		case *syntax.FuncDecl:
			if n.Name != nil {
				s.functions[n.Name.Value] = true
			}
		case *syntax.ParamExp:
			s.judgesPipelines = s.judgesPipelines || nameOf(n) == "PIPESTATUS"
		}
		s.visitChildren(n, p)
		return false
	})
}

// of returns the place of a node, given the place of its parent.
func (p place) of(n, parent syntax.Node) place {
	switch parent := parent.(type) {
	case *syntax.IfClause:
		p.inCondition = p.inCondition || parent.ThenPos.After(n.Pos())
	case *syntax.WhileClause:
		p.inCondition = p.inCondition || parent.DoPos.After(n.Pos())
	case *syntax.BinaryCmd:
		p.isHandled = p.isHandled || n == parent.X && !isPipe(parent)
	case *syntax.FuncDecl:
		p = place{inFunction: true}
	case *syntax.CallExpr:
		p.inArgument = len(parent.Args) > 0
	case *syntax.CmdSubst:
		p.isHandled = p.isHandled || p.inArgument
	case *syntax.ProcSubst:
		p.isHandled = true
	}
	if s, ok := n.(*syntax.Stmt); ok {
		p.inCondition = p.inCondition || s.Negated
		p.isHandled = p.isHandled || p.inCondition || s.Background
		p.inArgument = true // Only a command that consists of assignments has the code of its substitutions.
	}
	return p
}

// These expressions match the arguments of a command such as "set -euo pipefail".
var (
	turnsOnPipefail = lazyregexp.New(`-[a-zA-Z]*o pipefail\b`)
	turnsOnErrExit  = lazyregexp.New(`(?:^| )-[a-zA-Z]*(?:e|o errexit)`)
	turnsOffErrExit = lazyregexp.New(`(?:^| )\+[a-zA-Z]*(?:e|o errexit)`)
)

// recordCall records how a simple command affects the shell itself.
func (s *script) recordCall(words []string) {
	s.namesPipefail = s.namesPipefail || slices.Contains(words, "pipefail")
	s.loadsCode = s.loadsCode || slices.Contains([]string{".", "source", "eval"}, program(words))
	if program(words) != "set" {
		return
	}
	arguments := strings.Join(words[1:], " ")
	s.judgesPipelines = s.judgesPipelines || turnsOnPipefail().MatchString(arguments)
	switch {
	case turnsOnErrExit().MatchString(arguments):
		s.setsErrExit, s.endsWithoutErrExit = true, false
	case turnsOffErrExit().MatchString(arguments):
		s.endsWithoutErrExit = true
	}
}

// wordsOf returns the program and the arguments of a simple command, without the quotes around them, and without a leading
// "command". It returns nothing for other commands.
func (s *script) wordsOf(command syntax.Command) (words []string) {
	call, ok := command.(*syntax.CallExpr)
	if !ok {
		return nil
	}
	for _, w := range call.Args {
		words = append(words, s.textOf(w))
	}
	if program(words) == "command" {
		return words[1:]
	}
	return words
}

// maxWordSize is the number of bytes of a word that count. A word contains all commands that are nested in it, so reading
// whole words would take quadratic time.
const maxWordSize = 256

// textOf returns a word without the quotes around it.
func (s *script) textOf(w *syntax.Word) string {
	start := w.Pos().Offset()
	return strings.Trim(s.text[start:min(w.End().Offset(), start+maxWordSize)], `"'\`)
}

// program returns the first of the words, or "".
func program(words []string) string {
	if len(words) == 0 {
		return ""
	}
	return words[0]
}

// nameOf returns the name of an expanded parameter, or "".
func nameOf(p *syntax.ParamExp) string {
	if p.Param == nil {
		return ""
	}
	return p.Param.Value
}

// Programs returns the programs that the simple commands of a text name, in order. It returns nothing if the text cannot
// be parsed.
func Programs(text string) (programs []string) {
	s, err := parse(text)
	if err != nil {
		return nil
	}
	for _, st := range s.statements {
		if name := startedProgram(s.wordsOf(st.Cmd)); name != "" {
			programs = append(programs, name)
		}
	}
	return programs
}

// startedProgram is like program, but skips a leading "exec".
func startedProgram(words []string) string {
	if program(words) == "exec" {
		return program(words[1:])
	}
	return program(words)
}

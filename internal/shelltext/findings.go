package shelltext

import (
	"cmp"
	"slices"

	"mvdan.cc/sh/v3/syntax"
)

// Finding is a place where a text may not do what its author expects under -e.
type Finding struct {
	Kind Kind
	Line int // from 1
}

// Kind is the kind of a Finding.
type Kind int

// The kinds.
const (
	// UncheckedFilter is a pipeline that ends in grep -v, and whose result nothing checks. It fails if no line is left.
	UncheckedFilter Kind = iota + 1
	// UnseenCode is a test of $? after a command whose failure ends the shell, so that $? is always 0.
	UnseenCode
)

// findings returns the findings, in the order of their lines.
func (s *script) findings() (found []Finding) {
	// Whether -e applies within a function depends on the place of the call.
	mayCallWithoutErrExit := slices.ContainsFunc(s.statements, func(st statement) bool {
		return s.functions[program(s.wordsOf(st.Cmd))] && (st.isHandled || st.withoutErrExit)
	})
	failureEndsShell := func(p place) bool {
		isUncertain := p.inFunction && mayCallWithoutErrExit
		return !p.isHandled && !p.withoutErrExit && !isUncertain
	}

	for _, p := range s.pipelines {
		if failureEndsShell(p.place) && s.endsInFilter(p) {
			found = append(found, Finding{UncheckedFilter, lineOf(p.reader)})
		}
	}
	tested := s.testedParameters()
	for _, st := range s.statements {
		if st.next != nil && failureEndsShell(st.place) && isUnguarded(st.Stmt) && s.testsExitCode(firstCommand(st.next), tested) {
			found = append(found, Finding{UnseenCode, lineOf(st.next)})
		}
	}
	slices.SortStableFunc(found, func(a, b Finding) int { return cmp.Compare(a.Line, b.Line) })
	return found
}

func lineOf(n syntax.Node) int { return int(n.Pos().Line()) }

// isUnguarded reports whether -e reacts to each failure of a statement. A list such as "a && b" can fail without
// ending the shell, and so can a compound command that ends in such a list.
func isUnguarded(st *syntax.Stmt) bool {
	if list, ok := st.Cmd.(*syntax.BinaryCmd); ok {
		return isPipe(list)
	}
	_, isSubshell := st.Cmd.(*syntax.Subshell)
	return isSubshell || !isCompound(st)
}

// firstCommand returns the command that a statement runs first.
func firstCommand(st *syntax.Stmt) syntax.Command {
	var inner []*syntax.Stmt
	switch c := st.Cmd.(type) {
	case *syntax.IfClause:
		inner = c.Cond
	case *syntax.WhileClause:
		inner = c.Cond
	case *syntax.BinaryCmd:
		return firstCommand(c.X)
	}
	if len(inner) > 0 {
		return firstCommand(inner[0])
	}
	return st.Cmd
}

// testsExitCode reports whether a command tests $?, or saves it in one of the tested variables.
func (s *script) testsExitCode(c syntax.Command, tested map[string]bool) bool {
	if slices.Contains(s.parametersTestedBy(c), "?") {
		return true
	}
	var assignments []*syntax.Assign
	switch c := c.(type) {
	case *syntax.CallExpr:
		assignments = c.Assigns
	case *syntax.DeclClause:
		assignments = c.Args
	}
	return slices.ContainsFunc(assignments, func(a *syntax.Assign) bool {
		return a.Name != nil && a.Value != nil && s.textOf(a.Value) == "$?" && tested[a.Name.Value]
	})
}

// testedParameters returns the names of the parameters that any command tests.
func (s *script) testedParameters() map[string]bool {
	tested := make(map[string]bool)
	for _, st := range s.statements {
		for _, name := range s.parametersTestedBy(st.Cmd) {
			tested[name] = true
		}
	}
	return tested
}

// parametersTestedBy returns the parameters that a command reads, if the command is a test or a case.
func (s *script) parametersTestedBy(c syntax.Command) (names []string) {
	var test syntax.Node = c
	switch c := c.(type) {
	case *syntax.TestClause, *syntax.ArithmCmd:
	case *syntax.CaseClause:
		test = c.Word
	default:
		if name := program(s.wordsOf(c)); name != "[" && name != "test" {
			return nil
		}
	}
	_, isArithmetic := c.(*syntax.ArithmCmd)
	syntax.Walk(test, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.ParamExp:
			names = append(names, nameOf(n))
		case *syntax.Lit:
			if isArithmetic { // A variable needs no $ there.
				names = append(names, n.Value)
			}
		case *syntax.Stmt: // A command substitution has its own $?.
			return false
		}
		return true
	})
	return names
}

package shelltext

import (
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// handlesItsFailures reports whether the text is one list of simple commands or pipelines, joined by && and ||. The option
// -e would only affect the code that such a list loads: dash and BusyBox apply it to the file in ". ./env && work".
func (s *script) handlesItsFailures() bool {
	if !s.isSimple() || len(s.file.Stmts) == 0 {
		return false
	}
	list, ok := s.file.Stmts[0].Cmd.(*syntax.BinaryCmd)
	return ok && !isPipe(list)
}

// isSimple reports whether the text has at most one statement, which consists only of simple commands.
func (s *script) isSimple() bool {
	return len(s.file.Stmts) <= 1 && !slices.ContainsFunc(s.file.Stmts, isCompound)
}

// isCompound reports whether a statement has a command such as a loop or a group, which contains further statements.
func isCompound(st *syntax.Stmt) bool {
	switch c := st.Cmd.(type) {
	case nil, *syntax.CallExpr, *syntax.DeclClause, *syntax.LetClause, *syntax.TestClause, *syntax.ArithmCmd:
		return false
	case *syntax.BinaryCmd:
		return isCompound(c.X) || isCompound(c.Y)
	case *syntax.TimeClause:
		return c.Stmt != nil && isCompound(c.Stmt)
	}
	return true
}

// finalCode returns N if the last statement is "exit N", and otherwise 0.
func (s *script) finalCode() int {
	if len(s.file.Stmts) == 0 {
		return 0
	}
	words := s.wordsOf(s.file.Stmts[len(s.file.Stmts)-1].Cmd)
	if len(words) != 2 || words[0] != "exit" {
		return 0
	}
	code, _ := strconv.Atoi(words[1]) // The code in a variable is not known.
	return code
}

// trapSIGTERM makes dash and BusyBox exit at SIGTERM, because they run no trap for EXIT if a signal kills them. They first wait
// for the running program. Bash needs no help, and must not wait, because the trap may be what stops that program.
const trapSIGTERM = `[ ${BASH_VERSINFO-} ] || trap 'exit 143' TERM; `

// exitAtSIGTERM returns the insertions that make each trap for EXIT also run at a time limit or a cancellation.
func (s *script) exitAtSIGTERM() (insertions []insertion) {
	if !s.mayTrap("EXIT", "0") {
		return nil
	}
	atTheStart := []insertion{{0, trapSIGTERM}}
	if s.mayTrap("TERM", "SIGTERM", "15") { // The text's own trap must come later, so that it takes precedence.
		return atTheStart
	}
	// A subshell does not inherit traps, so SIGTERM is trapped in the same place as EXIT.
	for _, st := range s.statements {
		if !s.isTrap(st.Stmt, "EXIT", "0") {
			continue
		}
		if st.Pos() != st.Cmd.Pos() { // A group cannot follow a redirection.
			return atTheStart
		}
		insertions = append(insertions, insertion{st.Pos().Offset(), " { " + trapSIGTERM}, insertion{st.Cmd.End().Offset(), "; } "})
	}
	return insertions
}

// mayTrap reports whether the text, or code that it loads, may set a trap for one of the conditions.
func (s *script) mayTrap(conditions ...string) bool {
	return s.loadsCode || slices.ContainsFunc(s.statements, func(st statement) bool { return s.isTrap(st.Stmt, conditions...) })
}

// isTrap reports whether a statement is a trap command that names one of the conditions, or a variable in their place.
func (s *script) isTrap(st *syntax.Stmt, conditions ...string) bool {
	words := s.wordsOf(st.Cmd)
	if len(words) < 3 || words[0] != "trap" {
		return false
	}
	return slices.ContainsFunc(words[2:], func(word string) bool {
		return strings.HasPrefix(word, "$") || slices.Contains(conditions, strings.ToUpper(word))
	})
}

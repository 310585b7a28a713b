package shelltext

import (
	"path"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// pipeline is a whole pipeline. Its last part is the reader, and all other parts are its writers.
type pipeline struct {
	place
	start   uint // the offset of the first part
	lastBar uint // the offset of the | before the reader
	writers []*syntax.Stmt
	reader  *syntax.Stmt
}

func isPipe(c *syntax.BinaryCmd) bool { return c.Op == syntax.Pipe || c.Op == syntax.PipeAll }

// pipelinesOf returns the pipelines among all statements of a text.
func pipelinesOf(statements []statement) (all []pipeline) {
	seen := make(map[*syntax.Stmt]bool)
	for _, st := range statements {
		p := pipeline{place: st.place, start: st.Pos().Offset()}
		if st.Negated {
			p.start += uint(len("!"))
		}
		rest := st.Stmt
		if timed, ok := rest.Cmd.(*syntax.TimeClause); ok && timed.Stmt != nil { // For dash, time is a word of the first part.
			rest = timed.Stmt
		}
		last := pipeOf(rest)
		if last == nil || seen[rest] {
			continue
		}
		var parts []*syntax.Stmt
		for pipe := last; pipe != nil; pipe = pipeOf(rest) { // The parser nests a | b | c as (a | b) | c.
			seen[rest] = true
			parts, rest = append(parts, pipe.Y), pipe.X
		}
		p.lastBar, p.reader, p.writers = last.OpPos.Offset(), last.Y, append(parts[1:], rest)
		slices.Reverse(p.writers)
		all = append(all, p)
	}
	return all
}

// pipeOf returns the last | of a statement, or nil if the statement is not a pipeline.
func pipeOf(st *syntax.Stmt) *syntax.BinaryCmd {
	if c, ok := st.Cmd.(*syntax.BinaryCmd); ok && isPipe(c) {
		return c
	}
	return nil
}

// pipefail reports whether the shell is started with pipefail, and whether it must have that option.
func (s *script) pipefail() (isOn, isNeeded bool) {
	if s.judgesPipelines {
		return false, true
	}
	isOn = slices.ContainsFunc(s.pipelines, func(p pipeline) bool { return !s.readerDecides(p) })
	return isOn, isOn || s.namesPipefail
}

// readerDecides reports whether a pipeline has the exit code of its reader. That is so if the reader is head, or a grep that
// is used as a test. They may exit before they have read all input, which makes their writers fail.
func (s *script) readerDecides(p pipeline) bool {
	if path.Base(program(s.wordsOf(p.reader.Cmd))) == "head" {
		return true
	}
	g, isGrep := s.grepOf(p.reader)
	if !isGrep {
		return false
	}
	// A failed writer leaves the file incomplete, or goes unnoticed behind a filter.
	return g.stopsAtAMatch || !s.writesToFile(p.reader) && !s.endsInFilter(p)
}

// endsInFilter reports whether the reader of a pipeline is a grep -v that only hides lines.
func (s *script) endsInFilter(p pipeline) bool {
	g, _ := s.grepOf(p.reader)
	return g.inverts && !g.stopsAtAMatch && !p.inCondition
}

// grep holds the options of a call of grep, or of a similar program such as zgrep.
type grep struct{ inverts, stopsAtAMatch bool }

// shortOptions matches a group of grep's short options, up to the first one that has an argument.
var shortOptions = lazyregexp.New(`^-[^-ABCDdefm]*[ABCDdefm]?`)

func (s *script) grepOf(st *syntax.Stmt) (g grep, isGrep bool) {
	words := s.wordsOf(st.Cmd)
	if !strings.HasSuffix(program(words), "grep") {
		return g, false
	}
	for i := 1; i < len(words) && words[i] != "--"; i++ {
		letters := shortOptions().FindString(words[i])
		long, _, _ := strings.Cut(words[i], "=")
		g.inverts = g.inverts || strings.Contains(letters, "v") || long == "--invert-match"
		g.stopsAtAMatch = g.stopsAtAMatch || strings.ContainsAny(letters, "qm") || slices.Contains([]string{"--quiet", "--silent", "--max-count"}, long)
		if patternFollows := letters == words[i] && strings.HasSuffix(letters, "e"); patternFollows {
			i++
		}
	}
	return g, true
}

// writesToFile reports whether a command redirects its standard output to a file, as opposed to a device such as /dev/null.
func (s *script) writesToFile(st *syntax.Stmt) bool {
	return slices.ContainsFunc(st.Redirs, func(r *syntax.Redirect) bool {
		isStdout := (r.Op == syntax.RdrOut || r.Op == syntax.AppOut) && (r.N == nil || r.N.Value == "1")
		return isStdout && !strings.HasPrefix(s.textOf(r.Word), "/dev/")
	})
}

// wrapper runs writers in a subshell whose exit code is ignored.
type wrapper struct{ before, after string }

var (
	// plainWrapper also turns -e off, which would otherwise end a loop of writers without anybody noticing.
	plainWrapper = wrapper{" { ( ", " ) || :; } "}
	// errExitWrapper keeps the -e for which a text has asked. The trap command sets $?, so the wrapper restores it.
	errExitWrapper = wrapper{` (yacron2_code=$?; trap 'exit 0' EXIT; (exit $yacron2_code) && :; ( `, " ) ) "}
)

// relay passes its input on, and reads the rest of it if the next part has exited. The part before it cannot get SIGPIPE.
const relay = " { command -p cat || command -p cat >/dev/null; } | "

// excuseWriters returns the insertions that make the shell ignore failed writers in the pipelines for which readerDecides is
// true, such as "yes | head".
func (s *script) excuseWriters(o Options) (insertions []insertion) {
	if s.judgesPipelines {
		return nil
	}
	w := plainWrapper
	if s.setsErrExit {
		w = errExitWrapper
	}
	mayHavePipefail := o.NeedsPipefail || s.loadsCode
	addsErrExit := o.ErrExit && !s.setsErrExit
	for _, p := range s.pipelines {
		isAffected := mayHavePipefail || addsErrExit && slices.ContainsFunc(p.writers, s.hasSeveralCommands)
		if !isAffected || !s.readerDecides(p) {
			continue
		}
		if program(s.wordsOf(p.writers[0].Cmd)) == "jobs" { // A further subshell would have no jobs to list.
			if len(p.writers) == 1 {
				insertions = append(insertions, insertion{p.reader.Pos().Offset(), relay})
				continue
			}
			p.start = p.writers[1].Pos().Offset()
			insertions = append(insertions, insertion{p.start, relay})
		}
		insertions = append(insertions, insertion{p.start, w.before}, insertion{p.lastBar, w.after})
	}
	return insertions
}

// hasSeveralCommands reports whether a writer is a compound command, or may call a function of the text.
func (s *script) hasSeveralCommands(writer *syntax.Stmt) bool {
	name := program(s.wordsOf(writer.Cmd))
	return isCompound(writer) || s.functions[name] || len(s.functions) > 0 && strings.Contains(name, "$")
}

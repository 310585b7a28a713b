package doctest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/text"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// block is a code block of a page.
type block struct {
	heading  string // the nearest one above it
	language string // "sh" for an indented block
	text     string
	prints   *regexp.Regexp // nil unless the block is a check
	exitCode int            // of the last command of a "console" block
}

var (
	printsComment   = regexp.MustCompile(`^<!-- prints: (.*) -->`)
	exitCodeComment = regexp.MustCompile(`^<!-- exit code: (\d+) -->`)
)

// readBlocks returns the code blocks of a page in website/, in order.
func readBlocks(t *testing.T, page string) []block {
	t.Helper()
	source, err := os.ReadFile(filepath.Join("..", "..", "website", page))
	testutil.Must(t, err)
	var blocks []block
	var next block
	testutil.Must(t, ast.Walk(parser.New().Parse(source), func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		switch n := n.(type) {
		case *ast.Heading:
			next.heading = text.NewLinesFromSegments(n.Source()).Str(source)
		case *ast.HTMLBlock:
			if m := printsComment.FindStringSubmatch(n.Value.Str(source)); m != nil {
				next.prints = regexp.MustCompile("(?s)" + m[1])
			}
			if m := exitCodeComment.FindStringSubmatch(n.Value.Str(source)); m != nil {
				next.exitCode, err = strconv.Atoi(m[1])
				testutil.Must(t, err)
			}
		case *ast.CodeBlock:
			next.text, next.language = n.Value.Str(source), "sh"
			if n.CodeBlockKind == ast.CodeBlockKindFenced {
				next.language, _ = n.Language(source)
			}
		}
		if next.language != "" {
			blocks, next = append(blocks, next), block{heading: next.heading}
		}
		return ast.WalkContinue, nil
	}))
	if len(blocks) == 0 {
		t.Fatalf("%s has no code", page)
	}
	return blocks
}

// readSection returns the code blocks below one heading of a page.
func readSection(t *testing.T, page, heading string) []block {
	t.Helper()
	return readSections(t, page, heading, heading)
}

// readSections returns the code blocks of a page from the heading first to the end of the section last.
func readSections(t *testing.T, page, first, last string) []block {
	t.Helper()
	blocks := readBlocks(t, page)
	start := slices.IndexFunc(blocks, func(b block) bool { return b.heading == first })
	end := slices.IndexFunc(blocks, func(b block) bool { return b.heading == last })
	if start < 0 || end < start {
		t.Fatalf("%s has no code from %q to %q", page, first, last)
	}
	for end < len(blocks) && blocks[end].heading == last {
		end++
	}
	return blocks[start:end]
}

package confine

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The messages of the protocols are private to their packages, so these tests read them from the source.

// inspect visits the syntax of the program's files in a folder of the repository, and with deep in those below it.
func inspect(t *testing.T, dir string, deep bool, visit func(ast.Node)) {
	t.Helper()
	root := filepath.Join("..", "..", dir)
	testutil.Must(t, filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		isSource := strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
		if err != nil || !isSource || !deep && filepath.Dir(path) != root {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for node := range ast.Preorder(file) {
			visit(node)
		}
		return nil
	}))
}

// jsonFields returns the JSON names of the fields of a struct.
func jsonFields(t *testing.T, dir, name string) (names []string) {
	t.Helper()
	inspect(t, dir, false, func(node ast.Node) {
		spec, ok := node.(*ast.TypeSpec)
		if !ok || spec.Name.Name != name {
			return
		}
		for _, field := range spec.Type.(*ast.StructType).Fields.List {
			if field.Tag != nil {
				name, _, _ := strings.Cut(reflect.StructTag(strings.Trim(field.Tag.Value, "`")).Get("json"), ",")
				names = append(names, name)
			} else if len(field.Names) == 0 {
				names = append(names, jsonFields(t, dir, field.Type.(*ast.Ident).Name)...)
			} else if field.Names[0].IsExported() {
				t.Errorf("%s.%s has a field without a JSON name", dir, name)
			}
		}
	})
	return names
}

// constants returns the texts and characters whose names match a pattern.
func constants(t *testing.T, pattern string, dirs ...string) (values []string) {
	t.Helper()
	matches := regexp.MustCompile(pattern).MatchString
	for _, dir := range dirs {
		inspect(t, dir, true, func(node ast.Node) {
			spec, ok := node.(*ast.ValueSpec)
			if !ok || len(spec.Values) == 0 || !matches(spec.Names[0].Name) {
				return
			}
			if literal, ok := spec.Values[0].(*ast.BasicLit); ok {
				if value, err := strconv.Unquote(literal.Value); err == nil {
					values = append(values, value)
				}
			}
		})
	}
	return values
}

func goFields[T any]() (names []string) {
	for field := range reflect.TypeFor[T]().Fields() {
		names = append(names, field.Name)
	}
	return names
}

func TestEachKindHasARow(t *testing.T) {
	const replication = "scheduler/history/replication"
	annotations := make(section)
	for kind := range annotationKinds {
		annotations[kind] = row{}
	}
	for name, c := range map[string]struct {
		rows  section
		kinds []string
	}{
		"protocols":       {protocols, constants(t, "^proto[A-Z]|^Protocol$", "gossip", "agent/roster")},
		"streams":         {streams, constants(t, "^kind[A-Z]", "gossip")},
		"requestTypes":    {requestTypes, constants(t, "^type[A-Z]", "gossip")},
		"annotationKinds": {annotations, constants(t, "[a-z]Kind$", "agent", "scheduler")},
		"request":         {request, jsonFields(t, "gossip", "request")},
		"response":        {response, jsonFields(t, "gossip", "response")},
		"recordsMessage":  {recordsMessage, jsonFields(t, replication, "message")},
		"recordsReply":    {recordsReply, jsonFields(t, replication, "reply")},
		"question":        {question, jsonFields(t, "agent/peer", "request")},
		"answer":          {answer, jsonFields(t, "agent/peer", "reply")},
		"applyQuestion":   {applyQuestion, jsonFields(t, "agent/apply", "Request")},
		"applyAnswer":     {applyAnswer, jsonFields(t, "agent/apply", "Reply")},
		"archiveAnswer":   {archiveAnswer, jsonFields(t, "scheduler/history/archive", "Reply")},
		"membersRequest":  {membersRequest, jsonFields(t, "agent/roster", "message")},
		"report":          {report, goFields[election.Report]()},
		"storeMessage":    {storeMessage, goFields[register.Message]()},
		"beat":            {beat, goFields[register.Beat]()},
		"batch":           {batch, goFields[history.Batch]()},
	} {
		t.Run(name, func(t *testing.T) {
			for _, kind := range c.kinds {
				if _, found := c.rows[kind]; !found {
					t.Errorf("%q has no row: decide in table.go whether a confined worker may send it", kind)
				}
			}
			for kind := range c.rows {
				if !slices.Contains(c.kinds, kind) {
					t.Errorf("no message has %q: remove its row", kind)
				}
			}
		})
	}
}

func TestMembersRequestChangesOnlyItsSender(t *testing.T) {
	all := make(map[string]any)
	for kind := range membersRequest {
		all[kind] = 1
	}
	all["body"] = map[string]any{"order": 1}
	body, err := json.Marshal(all)
	testutil.Must(t, err)

	const want = `{"as_worker":1,"body":{},"join":1,"leave":1,"listed_in":1,"program":1,"protocol":1}`
	if got, err := MembersRequest("web1", body); err != nil || string(got) != want {
		t.Errorf("got %s, %v", got, err)
	}
}

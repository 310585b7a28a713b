package states

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/core/register"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// writer is an open file with what it should have.
type writer struct {
	*File
	t    testing.TB
	dir  string
	want Content
}

func open(t testing.TB, dir string) *writer {
	t.Helper()
	f, c, err := Open(dir, "a", 0)
	must(t, err)
	t.Cleanup(func() { _ = f.Close() })
	return &writer{f, t, dir, c}
}

func (w *writer) put(key string, value []byte) error {
	w.want.Age++
	cell := register.Cell{Key: key, Ballot: register.Ballot{Epoch: w.want.Age}, Value: value}
	if i := slices.IndexFunc(w.want.Cells, func(c register.Cell) bool { return c.Key == key }); i >= 0 {
		w.want.Cells[i] = cell
	} else {
		w.want.Cells = append(w.want.Cells, cell)
	}
	changes := Content{Members: w.want.Members, Age: w.want.Age, Cells: []register.Cell{cell}}
	if w.NeedsAll() {
		return w.Write(w.want, true)
	}
	return w.Write(changes, false)
}

// bytes returns what a crash would leave.
func (w *writer) bytes() []byte {
	data, err := os.ReadFile(w.path)
	must(w.t, err)
	return data
}

func (w *writer) check() {
	w.t.Helper()
	if got, err := Parse(w.bytes()); err != nil || !reflect.DeepEqual(got, w.want) {
		w.t.Fatalf("got %.200v, %v\nwant %.200v", got, err, w.want)
	}
}

func TestContentOutlastsTheProcess(t *testing.T) {
	w := open(t, filepath.Join(t.TempDir(), "new"))
	for _, names := range []map[string]string{{"b:1": "b", "c:1": "c"}, {"c:1": "d"}} {
		w.want.Members, w.want.Names = register.Members{Version: 1, Nodes: []string{"a", "b"}}, names
		must(t, w.Write(w.want, false))
		must(t, errors.Join(w.put("k", []byte("1")), w.put("removed", []byte{}), w.put("k", []byte("2"))))
		w.check()
	}
	must(t, w.Close())
	if again := open(t, w.dir); !reflect.DeepEqual(again.want, w.want) {
		t.Errorf("got %+v\nwant %+v", again.want, w.want)
	}
}

func TestLogIsCompacted(t *testing.T) {
	w := open(t, t.TempDir())
	must(t, w.put("small", []byte("1")))
	for i := range 30 {
		must(t, w.put("large", bytes.Repeat([]byte{byte(i)}, minGarbage/8)))
		w.check()
		if len(w.bytes()) > 2*minGarbage {
			t.Fatalf("%d bytes after %d writes", len(w.bytes()), i)
		}
	}
}

func TestFailedWriteIsRepaired(t *testing.T) {
	w := open(t, t.TempDir())
	must(t, w.log.Close())
	if err := w.put("lost", []byte("1")); err == nil {
		t.Fatal("wrote to a closed file")
	}
	must(t, w.put("next", []byte("2")))
	w.check()
}

// A crash can leave any part of the last record, with the header from before or after.
func TestTornWriteLosesOnlyItself(t *testing.T) {
	w := open(t, t.TempDir())
	must(t, w.put("k", []byte("confirmed")))
	before := w.bytes()
	must(t, w.put("k", []byte("torn")))
	after := w.bytes()
	for _, head := range [][]byte{before[:headerLen], after[:headerLen]} {
		for n := len(before); n < len(after); n++ {
			for _, rest := range [][]byte{nil, bytes.Repeat([]byte{0xff}, len(after)-n)} {
				c, err := Parse(slices.Concat(head, after[headerLen:n], rest))
				if err != nil || string(c.Cells[0].Value) != "confirmed" {
					t.Fatalf("%d of %d bytes: %+v, %v", n, len(after), c, err)
				}
			}
		}
	}
}

func TestAnyDamageIsNoticed(t *testing.T) {
	w := open(t, t.TempDir())
	must(t, errors.Join(w.put("k", []byte("1")), w.put("l", []byte("2")), w.Close()))
	data := w.bytes()
	for i := range data {
		changed := slices.Clone(data)
		changed[i] ^= 1 << (i % 8)
		for what, damaged := range map[string][]byte{"changed": changed, "cut": data[:i]} {
			if _, err := Parse(damaged); !errors.Is(err, ErrDamaged) {
				t.Errorf("%s at byte %d: %v", what, i, err)
			}
		}
	}
}

func TestRefusedFileStaysUnchanged(t *testing.T) {
	w := open(t, t.TempDir())
	refused := func(node string, want error, remedy string) {
		t.Helper()
		before := w.bytes()
		_, _, err := Open(w.dir, node, 0)
		assert.ErrorIs(t, err, want)
		assert.ErrorContains(t, err, remedy)
		assert.Equal(t, before, w.bytes(), "content of the refused file")
	}
	refused("a", ErrLocked, "stop the other agent")
	must(t, w.Close())
	refused("b", ErrForeign, "its own data directory")
	must(t, os.WriteFile(w.path, nil, 0o600))
	refused("a", ErrDamaged, "move the file away")
}

func FuzzParse(f *testing.F) {
	w := open(f, f.TempDir())
	must(f, w.put("k", []byte("1")))
	f.Add(w.bytes(), []byte(`{"node":"a"}`))
	f.Add(w.want.Append(nil), []byte{})
	f.Fuzz(func(t *testing.T, data, names []byte) {
		// The second input has valid checksums.
		sealed := slices.Concat(make([]byte, 12), names, data)
		for _, file := range [][]byte{data, append(header(0), seal(sealed, len(names))...)} {
			if _, err := Parse(file); err != nil && !errors.Is(err, ErrDamaged) {
				t.Errorf("got the error %v, want none or ErrDamaged", err)
			}
		}
	})
}

// failingSync is a disk that accepts writes, but cannot make them durable.
type failingSync struct{ Log }

func (failingSync) Sync() error { return assert.AnError }

func TestWriteFailsWithoutItsSync(t *testing.T) {
	w := open(t, t.TempDir())
	w.WrapLog = func(log Log) Log { return failingSync{log} }
	assert.ErrorIs(t, w.put("job", []byte("granted")), assert.AnError)
	assert.True(t, w.NeedsAll(), "the next write should replace the file")
}

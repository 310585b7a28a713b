package archive

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
)

func saved(t testing.TB, a *Archive) []byte {
	var snapshot bytes.Buffer
	check(t, a.Save(&snapshot))
	return snapshot.Bytes()
}

func zipped(text string) []byte {
	var b bytes.Buffer
	zip := gzip.NewWriter(&b)
	must(io.WriteString(zip, text))
	_ = zip.Close()
	return b.Bytes()
}

func unzipped(data []byte) string {
	return string(must(io.ReadAll(must(gzip.NewReader(bytes.NewReader(data))))))
}

func TestSnapshotIsMerged(t *testing.T) {
	a, want := openOld(t), append(runs("a", 0, 5000, history.Success), missed("b", 50))
	fill(t, a, append(want, annotation("action", "", 50, false))...)
	snapshot := saved(t, a)

	tomorrow := today.AddDate(0, 0, 1)
	b := open(t, Config{Now: func() time.Time { return tomorrow }})
	b.SetLimits(Limits{MaxAge: tomorrow.Sub(minute(10))})
	fill(t, b, want[4000], ran("c", 20, history.Failure))
	if n := must(b.Restore(t.Context(), bytes.NewReader(snapshot), func(int) {})); n != (Restored{Records: 5002, Added: 4991, TooOld: 10}) {
		t.Errorf("got %+v", n)
	}
	merged := asRestored(want...)
	merged[4000] = want[4000]
	wantRecords(t, all(t, b, Query{}), append(merged[10:], ran("c", 20, history.Failure))...)
	coverage := must(b.Coverage())
	assert.WithinDuration(t, minute(10), coverage.Began, 0, "start of the coverage")
	require.Len(t, coverage.Gaps, 1, "gaps")
	assert.WithinDuration(t, today, coverage.Gaps[0].From, 0, "start of the gap")
	assert.WithinDuration(t, tomorrow, coverage.Gaps[0].To, 0, "end of the gap")
	if n := must(b.Restore(t.Context(), bytes.NewReader(snapshot), func(int) {})); n.Added != 0 {
		t.Errorf("the second time: %+v", n)
	}
	if recent := b.cfg.Recent.Records(); len(recent) != 0 {
		t.Errorf("the scheduler can see %d restored records", len(recent))
	}
}

func TestSnapshotWithoutFile(t *testing.T) {
	recent, r := history.NewMemoryWith(history.DefaultLimits(), func() time.Time { return today }), ran("a", 1, history.Success)
	check(t, recent.AddRun(*r.Run))
	check(t, recent.AddStarted(*ran("a", 2, "").Run))
	snapshot, b := saved(t, Open(Config{Recent: recent})), open(t, Config{})
	must(b.Restore(t.Context(), bytes.NewReader(snapshot), func(int) {}))
	wantRecords(t, all(t, b, Query{}), asRestored(r)...)
	if _, err := Open(Config{Recent: recent}).Restore(t.Context(), bytes.NewReader(snapshot), func(int) {}); !errors.Is(err, ErrNoFile) {
		t.Errorf("got %v", err)
	}
}

func TestBadSnapshotChangesNothing(t *testing.T) {
	a := openOld(t)
	fill(t, a, runs("a", 0, 1200, history.Success)...)
	good := saved(t, a)
	text, flipped := unzipped(good), bytes.Clone(good)
	lines := slices.Collect(strings.Lines(text))
	flipped[len(flipped)-6] ^= 1
	b := open(t, Config{})
	for name, data := range map[string][]byte{
		"empty": nil, "not gzip": []byte(text), "foreign": zipped("hello\n"), "half": good[:len(good)/2], "no last byte": good[:len(good)-1],
		"checksum": flipped, "appended": append(bytes.Clone(good), 1), "twice": slices.Concat(good, good),
		"newer":      zipped(strings.Replace(text, ":1}", ":2}", 1)),
		"no trailer": zipped(strings.Join(lines[:len(lines)-1], "")),
		"no record":  zipped(strings.Join(slices.Delete(slices.Clone(lines), 5, 6), "")),
		"long note":  zipped(strings.Replace(text, lines[1], `{"note":{"id":"n","kind":"k","data":"`+strings.Repeat("<", history.MaxAnnotationData/2)+`"}}`+"\n", 1)),
		"running":    zipped(strings.Replace(text, `"outcome":"success",`, "", 1)),
	} {
		if _, err := b.Restore(t.Context(), bytes.NewReader(data), func(int) {}); !errors.Is(err, ErrSnapshot) {
			t.Errorf("%s: got %v", name, err)
		}
	}
	wantRecords(t, all(t, b, Query{}))
}

func FuzzRestore(f *testing.F) {
	a := openOld(f)
	fill(f, a, ran("a", 1, history.Success), missed("a", 2), annotation("action", "", 3, true))
	f.Add(unzipped(saved(f, a)))
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := a.Restore(t.Context(), bytes.NewReader(zipped(text)), func(int) {}); err != nil {
			require.ErrorIs(t, err, ErrSnapshot)
		}
		_, _, err := a.Page(Query{}, "", 20)
		check(t, err)
	})
}

func TestDamagedRecordIsDiscarded(t *testing.T) {
	records := runs("j", 0, 5, history.Success)
	damaged := func(t *testing.T) *Archive {
		a := openOld(t)
		fill(t, a, records...)
		check(t, a.file.update(func(tx *txn) error {
			tx.put(bucketLog, tx.lookUp(seriesOf(records[0]), positionOf(records[0])).number(), []byte("{damaged"))
			return nil
		}))
		return a
	}
	t.Run("by a snapshot", func(t *testing.T) {
		a := damaged(t)
		var got []history.Record
		end := must(readSnapshot(bytes.NewReader(saved(t, a)), func(chunk []history.Record) error {
			got = append(got, chunk...)
			return nil
		}))
		if len(got) != len(records)-1 || len(end.Gaps) != 1 {
			t.Errorf("%d of %d records, and the gaps %v", len(got), len(records), end.Gaps)
		}
		wantRecords(t, all(t, a, Query{}), records[1:]...)
	})
	t.Run("by pruning", func(t *testing.T) {
		a := damaged(t)
		must(a.pruner.pruneShare(0.4))
		wantRecords(t, all(t, a, Query{}), records[2:]...)
	})
}

package kubernetes

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	coordination "k8s.io/api/coordination/v1"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/kubernetes/packed"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const day core.Time = 24 * 3600 * 1000

// daily fires at this time of each day.
type daily core.Time

func (d daily) Prev(upTo core.Time) core.Time  { return upTo - (upTo-core.Time(d))%day }
func (d daily) Next(after core.Time) core.Time { return d.Prev(after) + day }
func (d daily) Count(a, b core.Time) int64     { return int64((d.Prev(b) - d.Prev(a)) / day) }

// fleet plans many jobs as their leader does.
type fleet struct {
	random  *rand.Rand
	chains  map[string]*core.Chain
	journal map[core.Run]*core.Entry
	history map[core.Outcome]bool
	n       *node
	hold    lease.Hold
}

const loaded core.Time = 1_790_000_000_123

// newFleet returns daily jobs with names like billing-export-customer-04711, and one retry at a random time.
func newFleet(n *node, jobs, schedules int) *fleet {
	f := &fleet{random: rand.New(rand.NewPCG(1, 1)), chains: map[string]*core.Chain{}, n: n, hold: n.acquire(),
		journal: map[core.Run]*core.Entry{}, history: map[core.Outcome]bool{}}
	timetables := make([]core.Timetable, schedules)
	for i := range timetables {
		timetables[i] = core.Timetable{Schedule: daily(i * 1440 / schedules * 60_000), Sum: uint64(f.random.Uint32())}
	}
	teams := strings.Fields("billing search orders mail reports inventory auth crm ads media")
	tasks := strings.Fields("backup export cleanup sync reindex invoice digest rotate vacuum import")
	for len(f.chains) < jobs {
		name := fmt.Sprintf("%s-%s-customer-%05d", teams[f.random.IntN(10)], tasks[f.random.IntN(10)], f.random.IntN(100_000))
		job := &core.Job{ID: core.JobID(name), Deadline: 30_000, Retry: core.Retry{Maximum: 1, InitialDelay: 60_000, MaximumDelay: day, Jitter: 0.2}}
		f.chains[name] = &core.Chain{Key: name, Jobs: []*core.Job{job}, Timetable: timetables[f.random.IntN(schedules)], Loaded: loaded, MaxWaiting: 1}
	}
	return f
}

func (f *fleet) keys() []string { return slices.Sorted(maps.Keys(f.chains)) }

// plan updates jobs at some time after their first firing. It returns those that started and those without room.
func (f *fleet) plan(keys []string, after core.Time) (started, refused []string) {
	f.n.t.Helper()
	decisions := map[string]core.Decision{}
	errs := f.n.Update(f.n.t.Context(), &f.hold, keys, func(key string, r store.Read) ([]byte, error) {
		s, err := core.Decode(key, r.Value)
		c := f.chains[key]
		now := max(loaded, c.Timetable.Next(loaded)+after)
		s.Fence.UpTo, s.Fence.Lifted = loaded/1000*1000, loaded/1000*1000 // as in each Lease
		decisions[key] = core.Plan(c, s, core.Input{Roles: map[core.JobID]core.Role{core.JobID(key): core.Owner}, Agent: core.Agent{Holder: 0x9e3779b97f4a7c15}, Now: now, LeaseToken: f.hold.Token,
			Journal: f.journal, Delivered: f.history})
		return decisions[key].State.Encode(key), err
	})
	for i, key := range keys {
		if errors.Is(errs[i], store.ErrTooLarge) {
			refused = append(refused, key)
			continue
		} else if errs[i] != nil {
			f.n.t.Fatal(errs[i])
		}
		for _, s := range decisions[key].Starts {
			f.journal[s.Run], started = &s.Entry, append(started, key)
		}
		for _, o := range decisions[key].State.Outbox {
			f.history[o] = true
		}
	}
	return started, refused
}

// end ends all runs at random times within ten minutes of their firings.
func (f *fleet) end(result core.Result) {
	for _, run := range slices.SortedFunc(maps.Keys(f.journal), func(a, b core.Run) int { return cmp.Compare(a.Job, b.Job) }) {
		if e := f.journal[run]; e.Result == 0 {
			e.Result, e.EndedAt = result, run.Firing+core.Time(f.random.IntN(600_000))
		}
	}
}

func TestTenThousandJobsRunAtOnce(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	f := newFleet(r.connect(t, "node-a", longTimes), 10_000, 1000)
	keys := f.keys()
	for i := range 5 {
		other := r.connect(t, fmt.Sprint("node-", i), longTimes)
		testutil.Must(t, other.PutPage(other.ctx(), make([]byte, other.PageLimit())))
	}
	step := func(what string, after core.Time, starts int) int {
		t.Helper()
		started, refused := f.plan(keys, after)
		size := len(r.stored(t).Annotations[statesKey])
		t.Logf("%s: %d bytes", what, size)
		if len(started) != starts || len(refused) > 0 {
			t.Fatalf("%s: %d jobs started, and %d had no room", what, len(started), len(refused))
		}
		return size
	}
	idle := step("loaded", -day, 0)
	if estimate := packed.Estimate(keys, nil, 1000); estimate < idle || estimate > packed.Limit {
		t.Errorf("the estimate is %d bytes", estimate)
	}
	step("all run", 5, len(keys))
	f.end(core.Failed)
	step("all have failed, and wait for a retry", 10, 0)
	renewed(t, f.n, f.hold)
}

// Annotations of others leave room for only some of the jobs. Each run that starts can also end, in the way
// that takes the most room, and the Lease drains.
func TestFullLeaseDoesNotWedge(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	notes := func(free int) {
		r.edit(t, func(l *coordination.Lease) { annotate(l, "example.org/notes", strings.Repeat("x", packed.Limit-free)) })
	}
	notes(32 << 10)
	f := newFleet(r.connect(t, "node-a", longTimes), 3000, 60)
	_, refused := f.plan(f.keys(), -day)
	keys := slices.DeleteFunc(f.keys(), func(key string) bool { return slices.Contains(refused, key) })
	started, waiting := f.plan(keys, 5)
	t.Logf("%d jobs have a state, and %d of them run", len(keys), len(started))
	require.NotEmpty(t, refused, "jobs without room for a state")
	require.NotEmpty(t, started, "jobs that started")
	require.NotEmpty(t, waiting, "jobs that wait")
	if _, err := f.n.putErr(f.n.ctx(), nil, "new", "1"); !errors.Is(err, store.ErrTooLarge) || !strings.Contains(err.Error(), "remove jobs") {
		t.Errorf("a new key: %v", err)
	}
	f.n.put(nil, lease.BeatPrefix+"node-b", "heartbeat")
	f.end(core.Failed)
	if _, refused := f.plan(started, 10); len(refused) > 0 {
		t.Fatalf("%d ends have no room", len(refused))
	}
	notes(len(r.stored(t).Annotations[statesKey]) + 2<<10) // and now no reserve is left
	renewed(t, f.n, f.hold)
	for retries := started; len(retries) > 0; {
		started, retries = f.plan(retries, 700_000)
		f.end(core.Succeeded)
		if _, refused := f.plan(started, 700_000); len(started) == 0 || len(refused) > 0 {
			t.Fatalf("%d retries wait, %d have started, and %d ends have no room", len(retries), len(started), len(refused))
		}
	}
	started, _ = f.plan(waiting, 5)
	if len(started) == 0 {
		t.Error("no other job starts afterwards")
	}
}

func TestOnlyTheKeyWithoutRoomFails(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	n := r.connect(t, "node-a", longTimes)
	testutil.Must(t, n.PutPage(n.ctx(), make([]byte, n.PageLimit())))
	sizes := map[string]int{"too large": 250_000, "large": 194_000, "small": 10}
	errs := n.Update(n.ctx(), nil, []string{"too large", "large", "small"}, func(key string, _ store.Read) ([]byte, error) {
		value := make([]byte, sizes[key])
		_, err := rand.NewChaCha8([32]byte{}).Read(value)
		return value, err
	})
	assert.ErrorIs(t, errs[0], store.ErrTooLarge, "writing the value that is too large")
	assert.NoError(t, errs[1], "writing the large value")
	assert.NoError(t, errs[2], "writing the small value")
	assert.Nil(t, n.Peek("too large"), "copy of the refused value")
	testutil.Must(t, n.MarkRan(n.ctx(), "v1:a", strings.Repeat("x", 5000)))
	if l := r.stored(t); len(keysOf(l, pageKeyPrefix)) > 0 || len(l.Annotations[statesKey]) < sizes["large"] {
		t.Errorf("the page has not given way: %q", keysOf(l, ""))
	}
}

package backends

import (
	"context"
	"strconv"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// BenchmarkGrowth measures what 1,000 Leader firings a minute add to an etcd that is never
// compacted: transactions, bytes of keys and values by kind of key, and bytes of the
// database.
func BenchmarkGrowth(b *testing.B) {
	for _, load := range []struct {
		name    string
		seconds int // over which the firings of a minute are spread
	}{{"together", 1}, {"spread", 60}} {
		b.Run(load.name, func(b *testing.B) {
			for b.Loop() {
				f := onEtcd(b, byDefault, func(testcluster.Journal) []testcluster.Job {
					var jobs []testcluster.Job
					for i := range 1000 {
						jobs = append(jobs, testcluster.Job{Name: "job-" + strconv.Itoa(i), Policy: "Leader",
							Schedule: strconv.Itoa(i%load.seconds) + " * * * * * *", Command: "true"})
					}
					return jobs
				})
				f.Start()
				f.AwaitLeader()
				measureGrowth(b, f)
			}
		})
	}
}

func measureGrowth(b *testing.B, f *fixture) {
	b.Helper()
	const period = 2 * time.Minute
	<-time.After(time.Minute) // until each job has run once
	from, before := size(b, f)
	<-time.After(period)
	to, after := size(b, f)

	perMinute := 1 / period.Minutes()
	bytes := map[string]int{}
	f.etcd.Do(func(ctx context.Context, admin *clientv3.Client) error {
		for r := range admin.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(from+1)) {
			if err := r.Err(); err != nil {
				return err
			}
			for _, e := range r.Events {
				kind, _, _ := strings.Cut(strings.TrimPrefix(string(e.Kv.Key), "yacron2/leader/"), "/")
				bytes[kind] += len(e.Kv.Key) + len(e.Kv.Value)
			}
			if n := len(r.Events); n > 0 && r.Events[n-1].Kv.ModRevision >= to {
				return nil
			}
		}
		return ctx.Err()
	})
	for kind, n := range bytes {
		b.ReportMetric(float64(n)*perMinute, kind+"-B/min")
	}
	b.ReportMetric(float64(to-from)*perMinute, "transactions/min")
	b.ReportMetric(float64(after-before)*perMinute, "database-B/min")
	b.ReportMetric(0, "ns/op")
}

// size returns etcd's revision and how large its database is without free pages.
func size(b *testing.B, f *fixture) (revision, bytes int64) {
	b.Helper()
	f.etcd.Do(func(ctx context.Context, admin *clientv3.Client) error {
		if _, err := admin.Defragment(ctx, f.etcd.Endpoints()[0]); err != nil {
			return err
		}
		s, err := admin.Status(ctx, f.etcd.Endpoints()[0])
		if err == nil {
			revision, bytes = s.Header.Revision, s.DbSizeInUse
		}
		return err
	})
	return revision, bytes
}

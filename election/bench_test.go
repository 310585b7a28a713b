package election

import (
	"fmt"
	"testing"
)

func benchNames(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("node-%03d.cluster.example", i)
	}
	return names
}

func benchFirings(n int) []Firing {
	firings := make([]Firing, n)
	for i := range firings {
		firings[i] = Firing{Job: fmt.Sprintf("team-%d/job-%d", i%17, i)}
	}
	return firings
}

func BenchmarkNewView(b *testing.B) {
	for _, n := range []int{3, 9, 101} {
		s := converged("node-000.cluster.example", benchNames(n), nil).State()
		b.Run(fmt.Sprintf("N=%d", n), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if v := NewView(s); !v.IsLeader() {
					b.Fatal("no leader")
				}
			}
		})
	}
}

// BenchmarkJobOwner asks for the owners of 10,000 jobs.
func BenchmarkJobOwner(b *testing.B) {
	jobs := benchFirings(10_000)
	for _, n := range []int{3, 9, 101} {
		v := converged("node-000.cluster.example", benchNames(n), spread)
		b.Run(fmt.Sprintf("N=%d", n), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				for i := range jobs {
					if v.JobOwner(jobs[i].Job) == "" {
						b.Fatal("no owner")
					}
				}
			}
		})
	}
}

func BenchmarkDecide(b *testing.B) {
	for _, v := range []*View{converged("node-000.cluster.example", benchNames(3), nil), converged("node-000.cluster.example", benchNames(3), spread)} {
		b.Run(string(v.Distribution()), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if Decide(Leader, true, v, "team-1/job-1").Code == CodeNoQuorum {
					b.Fatal("no quorum")
				}
			}
		})
	}
}

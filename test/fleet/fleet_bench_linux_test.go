package fleet

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// BenchmarkFleet runs once for each number of workers in YACRON2_FLEET. With 1,000 workers it takes about 16 minutes.
func BenchmarkFleet(b *testing.B) { forEachSize(b, (*fleet).measure) }

func forEachSize(b *testing.B, measure func(*fleet)) {
	for size := range strings.SplitSeq(cmp.Or(os.Getenv("YACRON2_FLEET"), "1000"), ",") {
		workers, err := strconv.Atoi(size)
		require.NoError(b, err, "YACRON2_FLEET")
		b.Run(size, func(b *testing.B) { measure(newFleet(b, workers)) })
	}
}

const (
	// warmUpPerWorker is the usual time for starting one worker. A further minute allows for the first runs of the frequent jobs.
	warmUpPerWorker = 200 * time.Millisecond
	// steadyTime covers each job that runs more often than hourly.
	steadyTime = 5 * time.Minute
	// quietSecond is a time within each minute at which the runs of that minute have been recorded.
	quietSecond = 45 * time.Second
)

func (f *fleet) measure() {
	f.report("join-s", f.timeOf("joining", f.join).Seconds(), 300)
	warmUp := time.Minute + time.Duration(f.size())*warmUpPerWorker
	f.top = time.Now().UTC().Add(warmUp + steadyTime).Truncate(time.Minute).Add(time.Minute)
	f.apply(1)
	f.report("start-s", f.timeOf("starting", f.startWorkers).Seconds(), 0)

	from, periods := f.planPeriods()
	testcluster.SleepUntil(from)
	historyBefore, archiveBefore := f.historySize(), f.archiveSize()
	for _, measure := range periods {
		measure()
	}
	f.measureStatus()
	runs := f.measureAudit(from)
	f.report("history-B/run", float64(f.historySize()-historyBefore)/float64(runs), 0)
	f.report("archive-B/run", float64(f.archiveSize()-archiveBefore)/float64(runs), 700)
	f.measureIncidents()
	f.report("peak-rss-MB", float64(f.voters[1].PeakRSS())/1e6, 0)
	f.report("stop-s", f.timeOf("stopping the leader", f.voters[0].Stop).Seconds(), 0)
	f.b.ReportMetric(0, "ns/op")
}

// planPeriods returns the measurements that follow the start, and the quiet second at which the first one begins. The
// steady state comes before the top of the hour, unless the start has left too little time for it.
func (f *fleet) planPeriods() (from time.Time, periods []func()) {
	settled := time.Now().Add(time.Minute / 2)
	beforeTop := f.top.Add(quietSecond - time.Minute)
	switch {
	case settled.Before(beforeTop.Add(-steadyTime)):
		return beforeTop.Add(-steadyTime), []func(){f.measureSteadyCosts, f.measureTopOfHour}
	case settled.Before(beforeTop):
		return beforeTop, []func(){f.measureTopOfHour, f.measureSteadyCosts}
	}
	f.b.Log("the start was too slow for measuring the top of the hour: this machine needs a smaller FLEET")
	return settled.Truncate(time.Minute).Add(2*time.Minute + quietSecond), []func(){f.measureSteadyCosts}
}

// report adds a figure to the results. A goal of 0 is omitted.
func (f *fleet) report(unit string, value, goal float64) {
	fmt.Fprintf(os.Stderr, "%s %s: %.4g\n", time.Now().Format(time.TimeOnly), unit, value)
	f.b.ReportMetric(value, unit)
	if goal > 0 {
		f.b.ReportMetric(goal, "goal:"+unit)
	}
}

// timeOf announces a step, and returns how long it takes.
func (f *fleet) timeOf(name string, step func()) time.Duration {
	began := time.Now()
	fmt.Fprintln(os.Stderr, began.Format(time.TimeOnly), name)
	step()
	return time.Since(began)
}

func (f *fleet) measureSteadyCosts() {
	leader := f.voters[0]
	cpu, written := leader.CPU(), leader.DiskWrites()
	plain, pooled := f.meter(plainHost), f.meter(pooledHost)
	took := f.timeOf("steady state", func() { testcluster.SleepUntil(time.Now().Add(steadyTime)) })

	days := took.Hours() / 24
	f.report("cpu-%", 100*(leader.CPU()-cpu).Seconds()/took.Seconds(), 5)
	f.report("private-MB", float64(leader.DataRSS())/1e6, 450)
	f.report("written-GB/day", float64(leader.DiskWrites()-written)/1e9/days, 15)
	f.report("worker-MB/day", plain(ipBytes)/1e6/days, 25)
	f.report("pooled-worker-MB/day", pooled(ipBytes)/1e6/days, 0)
}

// measureTopOfHour ends at the quiet second of the following minute.
func (f *fleet) measureTopOfHour() {
	f.measureTicks("top", 0, func() { testcluster.SleepUntil(f.top.Add(time.Minute + quietSecond - aftermath - grace)) })
}

// measureStatus uses a voter that does not lead, as the next two functions do.
func (f *fleet) measureStatus() {
	voter := f.voters[1]
	cpu := voter.CPU()
	status, _, _ := voter.Command("status") // It fails if the machine was too busy to start all jobs in time.
	f.report("status-cpu-s", (voter.CPU() - cpu).Seconds(), 0.5)
	f.b.Log(strings.SplitN(status, "\n", 2)[0])
}

// measureAudit returns the number of runs since a time.
func (f *fleet) measureAudit(from time.Time) (ran int64) {
	var text string
	took := f.timeOf("audit", func() { text, _, _ = f.voters[1].Command("audit", "-format=json", "-from", from.Format(time.RFC3339)) })
	var audit api.Audit
	require.NoError(f.b, json.Unmarshal([]byte(text), &audit), "the output of audit")
	var missed, unaccounted int64
	for _, job := range audit.Jobs {
		ran += job.Ran
		unaccounted += job.Unaccounted
		for _, count := range job.Missed {
			missed += count
		}
	}
	f.report("runs", float64(ran), 0)
	f.report("missed-runs", float64(missed), 0)
	f.report("unaccounted-runs", float64(unaccounted), 0)
	f.report("audit-s", took.Seconds(), 0)
	return ran
}

// historySize returns the bytes that count toward history.maxSize.
func (f *fleet) historySize() int64 {
	node, err := f.voters[1].Client.Node(f.b.Context())
	require.NoError(f.b, err)
	return node.Disk.Used
}

// archiveSize returns the part of historySize that keeps growing. The rest is the recent history, which reaches its limit within
// an hour, but doubles the growth until then.
func (f *fleet) archiveSize() int64 {
	voter := f.voters[1]
	voter.MustCommand("runs", "-n=1") // A query writes the pending records.
	file, err := os.Stat(filepath.Join(voter.DataDir, "archive.db"))
	require.NoError(f.b, err)
	return file.Size()
}

// measureApply changes one script. The costs include the ordinary work that the nodes do meanwhile.
func (f *fleet) measureApply() {
	leader := f.voters[0]
	leaderCPU, workerCPU, traffic := leader.CPU(), f.workerCPU(), f.meter(plainHost)
	f.apply(2)
	f.awaitAgreement(0)
	f.report("apply-leader-cpu-s", (leader.CPU() - leaderCPU).Seconds(), 0)
	f.report("apply-worker-cpu-ms", (f.workerCPU()-workerCPU).Seconds()*1000, 0)
	f.report("apply-fetched-kB", traffic(receivedBytes)/1e3, 0)
}

func (f *fleet) measureIncidents() {
	f.measureTicks("apply", 30, f.measureApply)

	leader := f.voters[0]
	f.measureTicks("kill", 0, func() {
		leader.Kill()
		testcluster.SleepUntil(time.Now().Add(3 * tickEvery))
		leader.Start()
		f.awaitAgreement(0)
	})

	lost := f.racks[0]
	f.measureTicks("loss", 0, func() {
		require.NoError(f.b, lost.process.Freeze()) // As after a power cut, its connections stay open.
		f.awaitAgreement(len(lost.hosts))
		kill(lost.process)
		f.launch(lost, "run")
		f.awaitAgreement(0)
	})
}

// The ticks in the aftermath of an incident count too. The last of them gets the grace to start.
const aftermath, grace = 3 * tickEvery, 2 * tickEvery

// measureTicks reports how many seconds an incident takes, and how the job "tick" fares during it and shortly after it.
func (f *fleet) measureTicks(incident string, goal float64, during func()) {
	began := time.Now()
	f.report(incident+"-s", f.timeOf(incident, during).Seconds(), goal)
	end := time.Now().Add(aftermath)
	testcluster.SleepUntil(end.Add(grace))

	delays := f.tickDelays()
	missed, latest := 0, time.Duration(0)
	for firing := began.Truncate(tickEvery); firing.Before(end); firing = firing.Add(tickEvery) {
		delay, ran := delays[firing.Unix()]
		latest = max(latest, delay)
		if !ran {
			missed++
		}
	}
	f.report(incident+"-missed", float64(missed), 0)
	f.report(incident+"-late-s", latest.Seconds(), 0)
}

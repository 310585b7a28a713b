package uitest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// stopwatch records when the first job appears, which is when the page becomes usable.
const stopwatch = `new MutationObserver((_, o) => {
	if (!document.querySelector('[data-testid=job-row]')) return;
	o.disconnect();
	requestAnimationFrame(() => setTimeout(() => { window.yacron2TestUsable = performance.now(); }));
}).observe(document, {childList: true, subtree: true});`

// Measures a first visit on loopback: the times until the first paint and until the page is usable.
func BenchmarkDashboardLoad(b *testing.B) {
	n := start(b, testcluster.Options{Names: []string{"solo"}}, manyJobs(100)...).Nodes[0]
	var paint, usable, weight float64
	for b.Loop() {
		p := browser.Open(b, browser.Options{})
		p.Inject(stopwatch)
		p.Visit(n.API() + "/")
		p.Await("it is usable", "window.yacron2TestUsable > 0 && performance.getEntriesByName('first-contentful-paint').length > 0")
		paint += browser.Eval[float64](p, "performance.getEntriesByName('first-contentful-paint')[0].startTime")
		usable += browser.Eval[float64](p, "window.yacron2TestUsable")
		weight = browser.Eval[float64](p, `performance.getEntriesByType('resource').concat(performance.getEntriesByType('navigation'))
			.filter((e) => /\/$|\/ui\//.test(e.name)).reduce((sum, e) => sum + e.decodedBodySize, 0)`)
	}
	b.ReportMetric(paint/float64(b.N), "ms-to-paint")
	b.ReportMetric(usable/float64(b.N), "ms-to-usable")
	b.ReportMetric(weight, "page-bytes")
}

// The cost of an open page per minute, with 1,000 jobs of which some are always running.
func BenchmarkDashboardMinute(b *testing.B) {
	jobs := manyJobs(990)
	for range 10 {
		jobs = append(jobs, testcluster.Job{Name: "busy-" + string(rune('a'+len(jobs)-990)), Schedule: "*/10 * * * * * *", Command: "true"})
	}
	n := start(b, testcluster.Options{Names: []string{"solo"}}, jobs...).Nodes[0]
	p := open(b, n, browser.Options{})
	const window = 20 * time.Second
	var w browser.Work
	for b.Loop() {
		before := p.Work()
		<-time.After(window)
		w = p.Work().Minus(before)
	}
	scale := 1000 / window.Minutes()
	b.ReportMetric(w.Page*scale, "ms-page/min")
	b.ReportMetric(w.Script*scale, "ms-script/min")
	b.ReportMetric(w.Layout*scale, "ms-layout/min")
	b.ReportMetric(w.All*scale, "ms-browser/min")
	b.ReportMetric(browser.Eval[float64](p, "performance.memory.usedJSHeapSize"), "heap-bytes")
}

// The time from the choice of a label until the list is painted, with 200 jobs for each label.
func BenchmarkDashboardLabels(b *testing.B) {
	const choose = `(async () => {
		const filter = one('job-list [aria-label=Label]'), began = performance.now();
		filter.value = 'team=t%d';
		filter.dispatchEvent(new Event('input', {bubbles: true}));
		filter.dispatchEvent(new Event('change', {bubbles: true}));
		do await new Promise((painted) => requestAnimationFrame(() => setTimeout(painted))); while (!one(%s));
		window.yacron2TestTook = performance.now() - began;
	})(), window.yacron2TestTook = 0`
	for _, size := range []int{2000, 20_000} {
		b.Run(fmt.Sprint("jobs=", size), func(b *testing.B) {
			jobs, teams := manyJobs(size), size/200
			for i := range jobs {
				jobs[i].Schedule, jobs[i].More = never, fmt.Sprintf("labels: {team: t%d, tier: %d, stage: live}", i%teams, i%3)
			}
			p := browser.Open(b, browser.Options{})
			p.Inject(stopwatch)
			p.Visit(start(b, testcluster.Options{Names: []string{"solo"}}, jobs...).Nodes[0].API() + "/")
			p.Await("it is usable", "window.yacron2TestUsable > 0")
			var times []time.Duration
			for i := 1; b.Loop(); i++ {
				browser.Eval[int](p, fmt.Sprintf(choose, i%teams, browser.Quote(row(jobs[i%teams].Name))))
				p.Await("the list is painted", "window.yacron2TestTook > 0")
				times = append(times, time.Duration(browser.Eval[float64](p, "window.yacron2TestTook")*float64(time.Millisecond)))
			}
			testcluster.Report(b, times, 0)
			b.ReportMetric(browser.Eval[float64](p, "window.yacron2TestUsable"), "ms-to-usable")
		})
	}
}

// The time from the visit until the list, the calendar and the undone firings are painted, for a job with 100,000 firings.
func BenchmarkDashboardFirings(b *testing.B) {
	const stopwatch = `new MutationObserver((_, o) => {
		const painted = (name, selector) => document.querySelector(selector) && (window[name] ??= performance.now());
		painted('yacron2TestList', 'job-firings tbody tr');
		painted('yacron2TestCalendar', '.strip');
	}).observe(document, {childList: true, subtree: true})`
	const firings = 100_000
	for _, failsEvery := range []int{1000, 20} {
		b.Run(fmt.Sprint("failsEvery=", failsEvery), func(b *testing.B) {
			n := start(b, testcluster.Options{Names: []string{"solo"}, Durable: true}, testcluster.Job{Name: "sync", Schedule: "* * * * *", Command: "true"}).Nodes[0]
			began := time.Now().Truncate(time.Minute).Add(-firings * time.Minute)
			records := make([]history.Record, firings)
			for i := range records {
				at := began.Add(time.Duration(i) * time.Minute)
				records[i].Run = &history.Run{
					ID: fmt.Sprint("run-", i), Job: "sync", Node: "solo", Trigger: "schedule", Attempt: 1,
					Firing: at, StartedAt: at, FinishedAt: at.Add(time.Second), Outcome: history.Success,
				}
				if i%failsEvery == 0 {
					records[i].Run.Outcome = history.Failure
				}
			}
			restore(b, n, records, began)
			var lists, calendars []time.Duration
			for b.Loop() {
				p := browser.Open(b, browser.Options{})
				p.Inject(stopwatch)
				p.Visit(n.API() + "/#job/sync/firings")
				p.Await("the page is complete", "window.yacron2TestList > 0 && window.yacron2TestCalendar > 0")
				lists = append(lists, time.Duration(browser.Eval[float64](p, "yacron2TestList")*float64(time.Millisecond)))
				calendars = append(calendars, time.Duration(browser.Eval[float64](p, "yacron2TestCalendar")*float64(time.Millisecond)))
				p.Close()
			}
			testcluster.Report(b, lists, time.Second)
			b.ReportMetric(float64(slices.Max(calendars).Milliseconds()), "ms-to-calendar")
		})
	}
}

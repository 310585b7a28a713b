package uitest

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/browser"
	"github.com/yacron2/yacron2/test/testcluster"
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
	n.AwaitAPI()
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

// The cost of an open page for one minute, with 1,000 jobs of which some are always running.
func BenchmarkDashboardMinute(b *testing.B) {
	jobs := manyJobs(990)
	for range 10 {
		jobs = append(jobs, testcluster.Job{Name: "busy-" + string(rune('a'+len(jobs)-990)), Schedule: "*/10 * * * * * *", Command: "true"})
	}
	n := start(b, testcluster.Options{Names: []string{"solo"}}, jobs...).Nodes[0]
	p := open(b, n, browser.Options{})
	var w browser.Work
	for b.Loop() {
		before := p.Work()
		<-time.After(time.Minute)
		w = p.Work().Minus(before)
	}
	b.ReportMetric(w.Page*1000, "ms-page/min")
	b.ReportMetric(w.Script*1000, "ms-script/min")
	b.ReportMetric(w.Layout*1000, "ms-layout/min")
	b.ReportMetric(w.All*1000, "ms-browser/min")
	b.ReportMetric(browser.Eval[float64](p, "performance.memory.usedJSHeapSize"), "heap-bytes")
}

// The main thread's work for each frame while 10,000 jobs scroll by. At 60 frames a second it has 16 ms.
func BenchmarkDashboardScroll(b *testing.B) {
	p := open(b, alone(b, manyJobs(10_000)...), browser.Options{})
	before := p.Work()
	for b.Loop() {
		browser.Eval[bool](p, "new Promise((done) => { scrollTo(0, (scrollY + 120) % 300000); requestAnimationFrame(() => done(true)); })")
	}
	b.ReportMetric(p.Work().Minus(before).Page*1000/float64(b.N), "ms-page/frame")
}

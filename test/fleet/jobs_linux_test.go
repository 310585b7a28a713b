package fleet

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// workload has the jobs of a company's hosts. It moves the top of the hour, at which most jobs are due, to a time that
// suits the benchmark.
type workload struct {
	top   time.Time // a whole minute, in UTC
	ticks string    // the file in which the job "tick" notes its firings
}

const tickEvery = 5 * time.Second

func (w workload) everyFiveMinutes() string { return fmt.Sprintf("%d-59/5 * * * *", w.top.Minute()%5) }

func (w workload) hourly(minutesLater int) string {
	return fmt.Sprintf("%d * * * *", (w.top.Minute()+minutesLater)%60)
}

func (w workload) daily(hoursLater int) string {
	return fmt.Sprintf("%d %d * * *", w.top.Minute(), (w.top.Hour()+hoursLater)%24)
}

func job(name, schedule, policy, more string) testcluster.Job {
	return testcluster.Job{Name: name, Schedule: schedule, Policy: policy, Command: "echo done", More: more}
}

// ownJobs returns the 20 Local jobs of each worker, which make 3,900 runs a day.
func (w workload) ownJobs() (jobs []testcluster.Job) {
	add := func(name, schedule string) { jobs = append(jobs, job(name, schedule, "Local", "")) }
	for _, name := range []string{"check-disk", "ship-logs"} {
		add(name, "* * * * *")
	}
	for _, name := range []string{"sysstat", "puppet", "queue-sweep"} {
		add(name, w.everyFiveMinutes())
	}
	for i, later := range []int{0, 0, 0, 0, 17, 39} {
		add(fmt.Sprint("hourly-", i), w.hourly(later))
	}
	for i, later := range []int{0, 0, 0, 2, 3, 4, 6, 6, 12} {
		add(fmt.Sprint("daily-", i), w.daily(later))
	}
	return jobs
}

// sharedJobs returns the 30 applied jobs. The Leader jobs have Forbid without lostAfter, so they wait for the runs of
// hosts that do not answer.
func (w workload) sharedJobs() []testcluster.Job {
	const (
		leader, everyNode = "Leader", "EveryNode"
		web, db, batch    = "nodes: [web]\n", "nodes: [db]\n", "nodes: [batch]\n"
		allTags           = "nodes: [web, db, batch]\n"
	)
	jobs := []testcluster.Job{
		{Name: "tick", Schedule: "*/5 * * * * * *", Command: `echo "$YACRON2_FIRING $(date +%s%3N)" >>` + w.ticks},
		job("web-tick", "30 * * * * * *", leader, web),
		job("sitemap", w.hourly(0), leader, web),
		job("vacuum", w.hourly(0), leader, db),
		job("reindex", w.daily(0), leader, batch),
		job("inventory", w.hourly(0), everyNode, allTags),
		job("rotate-logs", w.daily(0), everyNode, ""),
		job("purge-sessions", w.everyFiveMinutes(), everyNode, web+"splay: 4m"),
		job("cert-check", w.daily(0), everyNode, web),
		job("db-backup", w.hourly(0), everyNode, db),
		job("scratch-clean", w.hourly(0), everyNode, batch),
		job("updates", w.daily(3), everyNode, "splay: 30m"),
		job("restart-app", "manual", everyNode, allTags),
	}
	for i := range 17 {
		schedule := w.hourly(i / 9 * i)
		if i < 3 {
			schedule = w.everyFiveMinutes()
		}
		jobs = append(jobs, job(fmt.Sprint("report-", i), schedule, leader, ""))
	}
	for i := range jobs {
		jobs[i].More = fmt.Sprintf("labels: {team: t%d}\n%s", i%teams, jobs[i].More)
		if name := jobs[i].Name; slices.Contains(scriptedJobs, name) {
			jobs[i].Script = "scripts/" + name + ".sh"
			jobs[i].More = fmt.Sprintf("files: [scripts/lib.sh, 'data/%s/*']\n%s", name, jobs[i].More)
		}
		if jobs[i].Policy == leader && jobs[i].Name != "tick" { // Forbid would skip the ticks that follow a late one.
			jobs[i].More = "concurrencyPolicy: Forbid\n" + jobs[i].More
		}
	}
	return jobs
}

// scriptedJobs are the shared jobs that have a script and four files instead of a command.
var scriptedJobs = []string{"inventory", "sitemap", "vacuum", "reindex", "cert-check", "db-backup", "scratch-clean", "updates", "report-8", "report-9"}

// shippedFiles returns the 41 scripts and files of a version by their paths. They have 3 kB each. Only the script of
// "inventory", which all workers run, differs from one version to the next.
func shippedFiles(version int) map[string]string {
	random := rand.New(rand.NewPCG(1, 1)) // Each version must get the same texts.
	text := func() string {
		var lines strings.Builder
		for lines.Len() < 3000 {
			fmt.Fprintf(&lines, "limit_%d=%x # the default for all hosts\n", random.IntN(1000), random.Uint64())
		}
		return lines.String()
	}
	files := map[string]string{"scripts/lib.sh": text()}
	for _, name := range scriptedJobs {
		files["scripts/"+name+".sh"] = "#!/bin/sh\n" + text()
		for i := range 3 {
			files[fmt.Sprintf("data/%s/%d.conf", name, i)] = text()
		}
	}
	files["scripts/inventory.sh"] += fmt.Sprintln("echo version", version)
	return files
}

// teams is the number of labels among the shared jobs.
const teams = 10

// routes returns a route for each team, and one for some of the workers' own jobs.
func routes(report string) string {
	text := fmt.Sprintf("  routes:\n    - {name: hosts, jobs: ['daily-*', 'hourly-*'], report: %s}\n", report)
	for team := range teams {
		text += fmt.Sprintf("    - {name: t%d, labels: {team: t%[1]d}, report: %s}\n", team, report)
	}
	return text
}

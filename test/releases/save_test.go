//go:build linux

package releases

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/saveddata"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// save runs a release in all setups, and replaces its archive. That takes about a minute and a half.
func save(t *testing.T, version string) {
	r, binary, dir := parseRelease(t, version), testcluster.ReleaseBinary(t, version), t.TempDir()
	var all sync.WaitGroup
	for _, s := range setups {
		if r >= s.since {
			all.Go(func() {
				t.Run("save "+s.name, func(t *testing.T) { newScene(t, r, s, binary, filepath.Join(dir, s.name)).play() })
			})
		}
	}
	if all.Wait(); t.Failed() {
		t.FailNow()
	}
	saveddata.Pack(t, dir, archiveOf(version))
}

// scene makes the agents of one setup store everything that their release can store.
type scene struct {
	setup
	t       *testing.T
	release release
	dir     string
	agents  []*oldAgent
	first   *oldAgent // It leads, and gets the commands.
	began   time.Time
	key     string // signs the applied version

	mu    sync.Mutex // guards saved.Reports
	saved saved
}

func newScene(t *testing.T, r release, s setup, binary, dir string) *scene {
	sc := &scene{setup: s, t: t, release: r, dir: dir, began: time.Now()}
	receiver := httptest.NewServer(http.HandlerFunc(sc.receive))
	t.Cleanup(receiver.Close)
	sc.saved.Receiver = receiver.Listener.Addr().String()
	sc.write("jobs.yaml", r.configuration(sc.saved.Receiver))
	sc.write("crontab", "0 0 1 1 * echo shared >&2; exit 4\n")
	sc.write("cron.d/chores", "MAILTO=\"\"\n0 0 1 1 * root echo machine >&2; exit 5\n")

	private, err := os.MkdirTemp("", "y2-") //nolint:usetesting // t.TempDir can be too long for a socket
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, os.RemoveAll(private)) })
	for i, port := range testcluster.FreePorts(t, len(s.nodes)) {
		a := &oldAgent{t: t, binary: binary, dir: dir, private: private, name: s.nodes[i], address: fmt.Sprint("127.0.0.1:", port)}
		a.files = []string{"jobs.yaml", "crontab", filepath.Join(private, a.name+".yaml")}
		writeFile(t, a.files[2], fmt.Sprintf("web: {listen: [%q]}\n", "unix://"+a.socket()))
		sc.write(a.configDir()+"/log.yaml", "logLevel: info\n") // The directory must not be empty.
		t.Cleanup(a.printLogIfFailed)
		sc.agents = append(sc.agents, a)
	}
	sc.first = sc.agents[0]
	return sc
}

func (s *scene) write(name, content string) { writeFile(s.t, filepath.Join(s.dir, name), content) }
func (s *scene) remove(name string)         { require.NoError(s.t, os.RemoveAll(filepath.Join(s.dir, name))) }

func (s *scene) receive(_ http.ResponseWriter, request *http.Request) {
	var r report
	assert.NoError(s.t, json.NewDecoder(request.Body).Decode(&r), "report")
	s.mu.Lock()
	defer s.mu.Unlock()
	s.saved.Reports = append(s.saved.Reports, r)
}

func (s *scene) play() {
	s.form()
	if s.allRecords {
		s.runJobs()
		s.missFirings()
	}
	if s.release >= 11 && s.allRecords {
		s.repairAndDismiss()
	}
	if s.hasAppliedVersion(s.release) {
		s.apply()
	}
	if s.release >= 12 {
		s.leaveFiringUndone()
	}
	if s.hasArchive(s.release) {
		s.fillArchive()
	}
	if s.release >= 2 && s.allRecords {
		s.awaitReports()
	}
	if s.release >= 2 {
		s.leaveWorkPending()
		s.openRounds()
	}
	s.operate()
	s.finish()
}

// form starts the agents for the first time.
func (s *scene) form() {
	if s.isCluster() && !s.roster {
		s.listPeers()
	}
	for _, a := range s.agents {
		options := fmt.Sprintf("-config-dir %s -data-dir %s -name %s -advertise %s -listen %[4]s", a.configDir(), a.dataDir(), a.name, a.address)
		if s.hasAppliedVersion(s.release) && a == s.first {
			s.key = testutil.SSHKey(s.t, "deploy")
			options += " -signer " + s.key + ".pub"
		}
		if s.roster && a == s.first {
			a.do("cluster init %s", options)
		} else if s.roster {
			a.do("cluster join %s %s", options, s.first.do("cluster invite %s", a.name))
		}
		a.start()
	}
	s.awaitCluster()
}

func (s *scene) listPeers() {
	ca := testcluster.NewCA(s.t)
	s.write("ca.pem", string(ca.CertPEM()))
	for _, a := range s.agents {
		pair, err := ca.Issue(testcluster.GoodCertificate(a.name))
		require.NoError(s.t, err)
		require.NoError(s.t, pair.Write(filepath.Join(s.dir, a.name, "cert.pem"), filepath.Join(s.dir, a.name, "key.pem"), true))
		var peers []string
		for _, other := range s.agents {
			if other != a {
				peers = append(peers, fmt.Sprintf("{host: %q}", other.address))
			}
		}
		s.write(a.configDir()+"/cluster.yaml", fmt.Sprintf("cluster: {electLeader: true, listen: %q, peers: [%s], tls: {ca: ca.pem, cert: %s/cert.pem, key: %[3]s/key.pem}}\n",
			a.address, strings.Join(peers, ", "), a.name))
	}
}

// awaitCluster waits until all nodes agree, and the first one has started a new firing.
func (s *scene) awaitCluster() {
	for _, a := range s.agents {
		await(a, "/cluster", func(c api.Cluster) bool {
			return !s.isCluster() || c.Agreeing == len(s.nodes) && string(c.Leader) == s.first.name &&
				!slices.ContainsFunc(c.Roster, func(m api.RosterMember) bool { return !m.Vote || m.Note != "" })
		})
	}
	testcluster.Eventually(s.t, "a firing", testcluster.Journal(filepath.Join(s.dir, string(journal))).RanOn("hasty", s.first.name, time.Now()))
}

func (s *scene) awaitRuns(job string, n int) {
	s.t.Helper()
	await(s.first, runsPath(job), func(r api.Runs) bool { return len(r.Runs) >= n })
}

func (s *scene) awaitRunning(job string) {
	s.t.Helper()
	await(s.first, jobPath(job), func(j api.Job) bool { return j.Running })
}

// missFirings freezes a single agent, or takes the majority from the first node.
func (s *scene) missFirings() {
	until := time.Now().Add(2*period + time.Second)
	if s.isCluster() {
		s.agents[1].end(syscall.SIGTERM)
		s.agents[2].end(syscall.SIGTERM)
		testcluster.SleepUntil(until)
		s.agents[1].start()
		s.agents[2].start()
	} else {
		require.NoError(s.t, s.first.process.Freeze())
		testcluster.SleepUntil(until)
		require.NoError(s.t, s.first.process.Thaw())
	}
	s.awaitCluster()
	await(s.first, runsPath("hasty"), func(r api.Runs) bool { return len(r.Missed) > 0 })
}

// repairAndDismiss leaves two failed firings that need no more work.
func (s *scene) repairAndDismiss() {
	s.write(brokenFile, "")
	for i, firing := range []string{repairedFiring, dismissedFiring} {
		s.first.do("run -at %s yearly", firing)
		s.awaitRuns("yearly", i+1)
	}
	s.remove(brokenFile)
	s.first.do("repair -auto-approve -lost -from %s -to %[1]s yearly", repairedFiring)
	s.first.do("repair -auto-approve -dismiss -note obsolete -from %s -to %[1]s yearly", dismissedFiring)
}

// apply deploys a job with a script and a file.
func (s *scene) apply() {
	dir := s.t.TempDir()
	for name, content := range appliedFiles {
		writeFile(s.t, filepath.Join(dir, name), content)
	}
	s.first.do("apply -key %s -auto-approve %s", s.key, dir)
	s.awaitCluster()
	s.first.do("run -wait scripted")
}

// leaveFiringUndone leaves a failed firing that is still a problem although the job has succeeded since.
func (s *scene) leaveFiringUndone() {
	hasCode := func(code string) func([]api.OpenProblem) bool {
		return func(problems []api.OpenProblem) bool {
			return slices.ContainsFunc(problems, func(p api.OpenProblem) bool { return p.Job == "undone" && p.Code == code })
		}
	}
	s.write(undoneFile, "")
	await(s.first, "/problems", hasCode(api.OutcomeFailure))
	s.remove(undoneFile)
	await(s.first, "/problems", hasCode(api.CodeUndone))
	s.first.do("pause -for 7d -note undone undone")
}

// fillArchive runs a job so often that only the archive has its first runs.
func (s *scene) fillArchive() {
	const runs = 53
	for range runs {
		s.first.do("job run often")
	}
	await(s.first, "/runs?job=often", func(page api.RunPage) bool { return len(page.Runs) == runs })
}

// leaveWorkPending stops all agents, so that a backlog builds up. Pauses then keep this backlog and a retry waiting.
func (s *scene) leaveWorkPending() {
	s.first.do("job run interrupted")
	s.awaitRunning("interrupted")
	for _, a := range slices.Backward(s.agents[1:]) {
		a.end(syscall.SIGTERM)
	}
	require.NoError(s.t, s.first.process.Cmd.Process.Signal(syscall.SIGTERM))
	testcluster.SleepUntil(time.Now().Add(2 * time.Second)) // The agent counts signals in quick succession as one.
	s.first.end(syscall.SIGTERM)                            // The second signal cancels the run.
	s.write(holdFile, "")
	testcluster.SleepUntil(time.Now().Add(2 * period))
	for _, a := range s.agents {
		a.start()
	}
	s.awaitCluster()
	for _, job := range []string{"backlog", "retry"} {
		s.awaitRunning(job)
		s.first.do("job pause -cluster -for 7d -note pending %s", job)
	}
	s.remove(holdFile)
	await(s.first, jobPath("backlog"), func(j api.Job) bool { return !j.Running && j.Owed != nil })
	await(s.first, jobPath("retry"), func(j api.Job) bool { return !j.LastRun.RetryAt.IsZero() })
}

// openRounds leaves an approved, a rejected and a waiting round, and one whose first job waits for its retry.
func (s *scene) openRounds() {
	for i, decision := range []string{"-reason fine", "-reject -reason wrong", ""} {
		s.first.do("chain run prepare")
		s.saved.Waiting = waitingRound(await(s.first, jobPath("ask"), func(j api.Job) bool { return !waitingRound(j).IsZero() }))
		if decision != "" {
			s.first.do("chain approve %s ask", decision)
			s.awaitRuns("ask", i+1)
		}
	}
	s.awaitRuns("send", 1)
	s.first.do("chain run fetch")
	s.awaitRuns("fetch", 1)
}

// waitingRound returns the oldest round that waits for an approval, or the zero time.
func waitingRound(approval api.Job) time.Time {
	switch {
	case len(approval.Awaiting) > 0:
		return approval.Awaiting[0].Time
	case approval.Owed != nil: // version 0.2
		return approval.Owed.First.Time
	}
	return time.Time{}
}

// runJobs leaves a run with each kind of result.
func (s *scene) runJobs() {
	for _, job := range await(s.first, "/jobs", func([]api.Job) bool { return true }) {
		switch name := job.Name; {
		case name == "cancelled":
			s.first.do("job run %s", name)
			s.awaitRunning(name)
			s.first.do("job cancel %s", name)
		case name == "with-parameter":
			s.first.do("job run -set TABLE=orders %s", name)
		case s.isCluster() && s.release >= 4 && (name == "own" || job.Crontab):
			s.first.do("job run -node %s %s", s.first.name, name)
		case strings.Contains(name, ":"), slices.Contains([]string{"speaks", "fails", "complains", "too-slow", "no-program", "too-large", "own"}, name):
			_, _ = s.first.try("job run %s", name) // It fails if the job cannot start.
		default:
			continue
		}
		s.awaitRuns(job.Name, 1)
	}
}

// operate gives the other commands whose effect is stored.
func (s *scene) operate() {
	a := s.first
	a.do("job pause %s -for 7d -note here paused-here", s.onlyOn(a))
	if s.release >= 2 {
		a.do("job pause -for 7d -note pattern -match match-*")
	}
	if s.roster {
		a.do("cluster invite d")
		a.do("node drain -detach -force b")
	}
	if s.release >= 7 {
		a.do("silence -for 7d -note known too-*")
	}
	if s.release >= 10 {
		from := time.Now().Add(24 * time.Hour).UTC().Format(time.RFC3339)
		a.do("pause -from %s -for 2h -note maintenance tick", from)
		a.do("silence -from %s -for 2h -note maintenance hasty", from)
	}
	if s.release >= 11 {
		a.do("pause -for 7d -note label -label team=billing")
		a.do("silence -for 7d -note label -label team=billing")
		s.rename()
	}
}

// rename leaves a job that has a run and a pause from before its rename.
func (s *scene) rename() {
	s.first.do("run -wait former")
	s.first.do("pause -for 7d -note renamed former")
	s.write("jobs.yaml", strings.Replace(s.release.configuration(s.saved.Receiver), "name: former,", "name: present, renamedFrom: former,", 1))
	for _, a := range s.agents {
		a.do("reload")
	}
	s.awaitCluster()
	s.awaitRuns("present", 1)
}

// onlyOn returns the option that limits a job command to one agent. Before version 0.11, that was the default.
func (s *scene) onlyOn(a *oldAgent) string {
	if s.release < 11 {
		return ""
	}
	return "-node " + a.name
}

// awaitReports waits until the alarms that the tests check have been sent.
func (s *scene) awaitReports() {
	testcluster.EventuallyWithin(s.t, 2*time.Minute, "the reports", func() error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if !slices.ContainsFunc(s.saved.Reports, report.isOnLate) || s.release >= 5 && !slices.ContainsFunc(s.saved.Reports, report.isAboutFailure) {
			return fmt.Errorf("there are only %+v", s.saved.Reports)
		}
		return nil
	})
}

// finish saves the answers of all agents, and ends them between two firings.
func (s *scene) finish() {
	s.write(longFile, "")
	for _, a := range s.agents {
		if a.name == s.killed {
			a.do("job run %s long", s.onlyOn(a))
			await(a, jobPath("long"), func(j api.Job) bool { return j.Running })
			_, _ = a.try("job run %s long", s.onlyOn(a)) // Forbid refuses it.
		}
	}
	testcluster.SleepUntil(time.Now().Truncate(period).Add(period + time.Second))
	s.saved.Answers = make(map[string]answers)
	for _, a := range s.agents {
		s.saved.Answers[a.name] = s.answersOf(a)
	}
	if s.hasArchive(s.release) {
		s.first.do("snapshot save snapshot")
	}
	for _, a := range slices.Backward(s.agents) {
		if a.name == s.killed {
			a.do("job pause %s -for 7d long", s.onlyOn(a)) // The agent confirms a pause only when all earlier records are on the disk.
			a.end(syscall.SIGKILL)
		} else {
			a.end(syscall.SIGTERM)
		}
	}
	s.remove(longFile)
	s.saved.End = time.Now().UTC()
	text, err := json.Marshal(s.saved)
	require.NoError(s.t, err)
	s.write(savedFile, string(text))
}

// answersOf asks an agent for everything that it has stored.
func (s *scene) answersOf(a *oldAgent) answers {
	all := make(answers)
	ask := func(since release, path string) any {
		if s.release >= since {
			answer, err := a.get(path)
			require.NoError(s.t, err)
			all[path] = answer
		}
		return all[path]
	}
	for _, job := range await(a, "/jobs", func([]api.Job) bool { return true }) {
		ask(1, jobPath(job.Name))
		for _, run := range convert[api.Runs](s.t, ask(1, runsPath(job.Name))).Runs {
			if run.Node == a.name && (job.Name == "speaks" || run.Outcome == "failure") {
				ask(2, "/jobs/"+job.Name+"/runs/"+run.ID+"/output")
			}
			if job.Name == "prepare" || job.Name == "fetch" {
				ask(2, "/jobs/"+job.Name+"/chain?at="+run.Firing.UTC().Format(time.RFC3339))
			}
		}
	}
	if s.hasArchive(s.release) {
		ask(3, archivePath)
	}
	if s.roster {
		ask(3, "/cluster")
		ask(3, "/cluster/invitations")
	}
	ask(3, "/actions")
	ask(3, auditPath(s.began, time.Now().Add(-2*period)))
	ask(5, "/problems")
	ask(7, "/silences")
	ask(10, "/planned")
	return all
}

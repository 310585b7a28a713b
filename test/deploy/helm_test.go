package deploy

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const chartValues = `
jobs:
  - {name: greet, schedule: "* * * * * * *", executionTimeout: 2000000, command: 'echo "$WORD {{ braces }}"'}
config:
  defaults: {environment: [{key: WORD, value: hello}]}
  cluster: {kubernetes: {kubeconfig: /kubeconfig}}
env: [{name: TZ, value: UTC}]
volumes: [{name: scratch, emptyDir: {}}]
volumeMounts: [{name: scratch, mountPath: /scratch}]
`

// requireChart returns the directory of the chart, if Helm is installed.
func requireChart(t *testing.T) string {
	t.Helper()
	testutil.Long(t, "needs helm")
	if _, err := exec.LookPath("helm"); err != nil {
		testutil.Missing(t, "the program helm")
	}
	return filepath.Join(root, "example", "kubernetes", "chart")
}

// renderChart returns the object of one template.
func renderChart(t *testing.T, template, option string) object {
	t.Helper()
	text := mustRun(t, "helm", "template", "cron", requireChart(t), "--show-only", "templates/"+template, option)
	var o map[string]any
	testutil.Must(t, yaml.Unmarshal([]byte(text), &o))
	return o
}

func TestHelmChartKeepsTheTextOfJobs(t *testing.T) {
	const jobs = "x-mode: &mode 0640\njobs:\n  - {name: a, schedule: manual, command: [echo, *mode, 1.10, NO, '{{ ü }}']}\n"
	file := filepath.Join(t.TempDir(), "jobs.yaml")
	testutil.Must(t, os.WriteFile(file, []byte(jobs), 0o600))
	if got := renderChart(t, "configmap.yaml", "--set-file=jobsFile="+file).at("data", "jobs.yaml"); got != jobs {
		t.Errorf("the agents get %q", got)
	}
}

func TestHelmChartAddsLostAfterToJobsThatSkipOverlaps(t *testing.T) {
	for values, want := range map[string]bool{
		"jobs[0].overlap=skip":                                           true,
		"jobs[0].concurrencyPolicy=Forbid":                               true,
		"config.defaults.overlap=skip":                                   true,
		"config.defaults.overlap=skip,jobs[0].concurrencyPolicy=Allow":   false,
		"config.defaults.concurrencyPolicy=Forbid,jobs[0].overlap=allow": false,
	} {
		text := fmt.Sprint(renderChart(t, "configmap.yaml", "--set=jobs[0].name=a,"+values).at("data", "yacron2.yaml"))
		if strings.Contains(text, "lostAfter: 5m") != want {
			t.Errorf("with %s, the agents get:\n%s", values, text)
		}
	}
}

func TestHelmChartEndsRunsWithinTheGracePeriod(t *testing.T) {
	for value, want := range map[string]string{
		"terminationGracePeriodSeconds=600": "600s",
		"terminationGracePeriodSeconds=30":  "30s",
		"terminationGracePeriodSeconds=0":   "1s",
		"config.shutdownTimeout=2m":         "2m",
	} {
		t.Run(value, func(t *testing.T) {
			config := fmt.Sprint(renderChart(t, "configmap.yaml", "--set="+value).at("data", "yacron2.yaml"))
			if !strings.Contains(config, "shutdownTimeout: "+want+"\n") {
				t.Errorf("want %s:\n%s", want, config)
			}
		})
	}
}

func TestHelmChartLeavesAMinuteToRecordRuns(t *testing.T) {
	deployment := renderChart(t, "deployment.yaml", "--set=terminationGracePeriodSeconds=30")
	if got := deployment.at("spec", "template", "spec", "terminationGracePeriodSeconds"); got != 90 {
		t.Errorf("the pod is killed after %v seconds, want 90", got)
	}
}

func TestHelmChartTakesOtherUserIDs(t *testing.T) {
	deployment := renderChart(t, "deployment.yaml", `--set-json=podSecurityContext={"runAsUser": 1000650000, "fsGroup": null}`)
	for key, want := range map[string]any{"runAsUser": 1000650000, "fsGroup": nil, "runAsNonRoot": true} {
		if got := deployment.at("spec", "template", "spec", "securityContext", key); got != want {
			t.Errorf("%s is %v, want %v", key, got, want)
		}
	}
}

func TestHelmSubchartOmitsUserIDs(t *testing.T) {
	parent := t.TempDir()
	testutil.Must(t, os.CopyFS(filepath.Join(parent, "charts", "yacron2"), os.DirFS(requireChart(t))))
	testutil.Must(t, os.WriteFile(filepath.Join(parent, "Chart.yaml"), []byte("{apiVersion: v2, name: parent, version: 1.0.0}"), 0o600))
	for values, hasIDs := range map[string]bool{"{}": true, "{podSecurityContext: null}": true, "{omitUserIDs: true}": false} {
		testutil.Must(t, os.WriteFile(filepath.Join(parent, "values.yaml"), []byte("yacron2: "+values), 0o600))
		text := mustRun(t, "helm", "template", "cron", parent)
		if strings.Contains(text, "65534") != hasIDs || !strings.Contains(text, `"runAsNonRoot":true`) {
			t.Errorf("with %s:\n%s", values, text)
		}
	}
}

func TestHelmChart(t *testing.T) {
	r := newRelease(t)
	mustRun(t, "helm", "lint", "--strict", r.chart)
	r.upgrade()
	token := r.get("/api/v1", "secrets").at("data", "token")
	r.upgrade("--values", r.write("values.yaml", chartValues))
	if token == nil || r.get("/api/v1", "secrets").at("data", "token") != token {
		t.Error("the upgrade did not keep the token")
	}
	deployment := r.get("/apis/apps/v1", "deployments")
	checkPods(t, deployment, leaseProbe)
	if image := deployment.at("spec", "template", "spec", "containers", "image"); image != "yacron2:"+version.Source {
		t.Errorf("the image is %v: set the version in Chart.yaml", image)
	}

	r.startPod("pod", deployment).awaitLog("hello {{ braces }}")
	if r.get("/apis/coordination.k8s.io/v1", "leases").at("spec", "holderIdentity") == nil {
		t.Error("the agent does not hold the Lease")
	}
}

func TestHelmUpgradeDoesNotBeginToStoreOutput(t *testing.T) {
	r := newRelease(t)
	configAfter := func(options ...string) string {
		r.upgrade(append(options, "--reset-values")...)
		return fmt.Sprint(r.get("/api/v1", "configmaps").at("data"))
	}

	for _, step := range []string{"a first installation", "its upgrade"} {
		if config := configAfter(); !strings.Contains(config, "keepStdout: true") {
			t.Errorf("%s stores no output:\n%s", step, config)
		}
	}
	configAfter("--set=config.history.keepStdout=false")
	if config := configAfter(); !strings.Contains(config, "keepStdout: false") {
		t.Errorf("the upgrade of a release that stored no output stores it:\n%s", config)
	}
}

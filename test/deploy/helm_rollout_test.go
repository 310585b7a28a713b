package deploy

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// releaseObject is the name of all objects of a release.
const releaseObject = "cron-yacron2"

// release is an installation of the chart on a real API server.
type release struct {
	*realstore.Namespace
	t     *testing.T
	chart string
	dir   string // for the files and volumes of its pods
}

func newRelease(t *testing.T) *release {
	t.Helper()
	chart := requireChart(t)
	t.Setenv("KUBECACHEDIR", t.TempDir())
	return &release{Namespace: realstore.StartAPIServer(t).Namespace(t), t: t, chart: chart, dir: t.TempDir()}
}

func (r *release) write(name, text string) string {
	path := filepath.Join(r.dir, name)
	testutil.Must(r.t, os.MkdirAll(filepath.Dir(path), 0o700))
	testutil.Must(r.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// upgrade installs or upgrades the release.
func (r *release) upgrade(options ...string) {
	r.t.Helper()
	mustRun(r.t, "helm", append([]string{"--kubeconfig=" + r.AdminKubeconfig(r.t), "upgrade", "--install", "cron", r.chart}, options...)...)
}

// get returns the release's object of a kind, or nil.
func (r *release) get(group, resource string) object {
	r.t.Helper()
	var list struct{ Items []map[string]any }
	path := group + "/namespaces/" + r.Name + "/" + resource + "?fieldSelector=metadata.name=" + releaseObject
	testutil.Must(r.t, yaml.Unmarshal(r.Server.Admin(r.t, http.MethodGet, path, nil), &list))
	if len(list.Items) == 0 {
		return nil
	}
	return list.Items[0]
}

// pod is an agent with the arguments, configuration and account of a workload. The API server has no kubelet
// that could start it.
type pod struct {
	t         *testing.T
	cmd       *exec.Cmd
	log       testutil.Buffer
	url       string
	token     string // the name of its file
	readiness string // the path of the probe
}

func (r *release) startPod(name string, workload object) *pod {
	container := func(path ...string) any {
		return workload.at(append([]string{"spec", "template", "spec", "containers"}, path...)...)
	}
	p := &pod{
		t:         r.t,
		url:       fmt.Sprint("http://127.0.0.1:", testcluster.FreePorts(r.t, 1)[0]),
		token:     r.write(name+"/token", fmt.Sprint(r.get("/api/v1", "secrets").at("data", "token"))),
		readiness: fmt.Sprint(container("readinessProbe", "httpGet", "path")),
	}
	outside := strings.NewReplacer(
		"http://*:8080", p.url,
		"/secret/token", p.token,
		"/kubeconfig", r.Kubeconfig(r.t, r.Server.URL, r.Token(r.t, releaseObject)),
		"/etc/yacron2.d", filepath.Join(r.dir, name, "config"),
		"/var/lib/yacron2", filepath.Join(r.dir, name, "volume"),
	)
	r.write(name+"/config/yacron2.yaml", outside.Replace(fmt.Sprint(r.get("/api/v1", "configmaps").at("data", "yacron2.yaml"))))
	var args []string
	for _, arg := range container("args").([]any) {
		args = append(args, outside.Replace(fmt.Sprint(arg)))
	}
	p.cmd = exec.CommandContext(r.t.Context(), testcluster.Binary(r.t), append(args, "-node-name", name)...)
	p.cmd.Stdout, p.cmd.Stderr = &p.log, &p.log
	testutil.Must(r.t, p.cmd.Start())
	r.t.Cleanup(func() { p.cmd.Wait() })
	return p
}

func (p *pod) stop() {
	p.t.Helper()
	testutil.Must(p.t, p.cmd.Process.Signal(syscall.SIGTERM))
	testutil.Must(p.t, p.cmd.Wait())
}

func (p *pod) awaitLog(text string) {
	p.t.Helper()
	testcluster.Eventually(p.t, text, func() error { return testcluster.Expect(p.log.String(), p.log.Count(text) > 0, true) })
}

// awaitProbe waits until the readiness probe gets the status.
func (p *pod) awaitProbe(status int) {
	p.t.Helper()
	testcluster.Eventually(p.t, "the readiness probe", func() error {
		response, err := http.Get(p.url + p.readiness)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		return testcluster.Expect("status", response.StatusCode, status)
	})
}

// awaitOutput repeats a command until it prints the text.
func (p *pod) awaitOutput(text string, args ...string) {
	p.t.Helper()
	testcluster.Eventually(p.t, text, func() error {
		cmd := exec.Command(testcluster.Binary(p.t), args...)
		cmd.Env = []string{"YACRON2_HTTP_ADDR=" + p.url, "YACRON2_HTTP_TOKEN_FILE=" + p.token}
		out, _ := cmd.CombinedOutput()
		return testcluster.Expect(string(out), strings.Contains(string(out), text), true)
	})
}

const rolloutValues = `
jobs:
  - {name: before, schedule: manual, command: echo on the Deployment}
  - {name: after, schedule: manual, command: echo on the StatefulSet}
config:
  cluster: {kubernetes: {kubeconfig: /kubeconfig}}
`

func TestHelmSwitchesToPersistenceAndBack(t *testing.T) {
	r := newRelease(t)
	r.upgrade("--values", r.write("values.yaml", rolloutValues))
	config := r.get("/api/v1", "configmaps").at("data")
	p := r.startPod("cron-yacron2-abcde", r.get("/apis/apps/v1", "deployments"))
	p.awaitProbe(http.StatusOK)
	p.awaitOutput("on the Deployment", "job", "run", "-wait", "before")

	r.upgrade("--reuse-values", "--set=persistence.enabled=true")
	set := r.get("/apis/apps/v1", "statefulsets")
	checkPods(t, set, leaseProbe)
	if policy := set.at("spec", "podManagementPolicy"); policy != "Parallel" {
		t.Errorf("podManagementPolicy is %v", policy)
	}
	if r.get("/apis/apps/v1", "deployments") != nil {
		t.Error("the Deployment still exists")
	}
	if now := r.get("/api/v1", "configmaps").at("data"); !reflect.DeepEqual(now, config) {
		t.Errorf("the old pods would reload %v", now)
	}
	p.stop()
	p = r.startPod("cron-yacron2-0", set)
	p.awaitOutput("success", "job", "history", "-cluster", "before")
	p.awaitOutput("on the StatefulSet", "job", "run", "-wait", "after")
	p.stop()
	p = r.startPod("cron-yacron2-0", set)
	p.awaitOutput("on the StatefulSet", "job", "logs", "after")

	r.upgrade("--reuse-values", "--set=persistence.enabled=false")
	if r.get("/apis/apps/v1", "statefulsets") != nil {
		t.Error("the StatefulSet still exists")
	}
	p.stop()
	p = r.startPod("cron-yacron2-fghij", r.get("/apis/apps/v1", "deployments"))
	p.awaitOutput("success", "job", "history", "-cluster", "after")
	p.awaitOutput("All is well.", "status")
}

func TestHelmPodIsReadyOnceItHasReachedTheLease(t *testing.T) {
	r := newRelease(t)
	r.upgrade("--values", r.write("values.yaml", rolloutValues))
	r.Server.Admin(t, http.MethodDelete, "/apis/rbac.authorization.k8s.io/v1/namespaces/"+r.Name+"/roles/"+releaseObject, nil)
	p := r.startPod("pod", r.get("/apis/apps/v1", "deployments"))
	p.awaitLog("lease store unreachable since startup")
	p.awaitProbe(http.StatusServiceUnavailable)

	r.upgrade("--reuse-values") // restores the Role
	p.awaitProbe(http.StatusOK)

	r.Server.Kill()
	p.awaitLog("lease store unreachable for a full lease duration")
	p.awaitProbe(http.StatusOK)
}

func TestHelmPassesOnTheUsualValues(t *testing.T) {
	r := newRelease(t)
	r.upgrade("--values", r.write("values.yaml", `
persistence: {enabled: true, size: 5Gi, storageClass: fast}
minReadySeconds: 30
envFrom: [{secretRef: {name: app}}]
podLabels: {team: "true", app.kubernetes.io/name: other}
serviceAccount: {annotations: {example.com/role: backup}}
`))
	set := r.get("/apis/apps/v1", "statefulsets")
	for want, got := range map[any]any{
		"5Gi":     set.at("spec", "volumeClaimTemplates", "spec", "resources", "requests", "storage"),
		"fast":    set.at("spec", "volumeClaimTemplates", "spec", "storageClassName"),
		30:        set.at("spec", "minReadySeconds"),
		"app":     set.at("spec", "template", "spec", "containers", "envFrom", "secretRef", "name"),
		"true":    set.at("spec", "template", "metadata", "labels", "team"),
		"yacron2": set.at("spec", "template", "metadata", "labels", "app.kubernetes.io/name"),
		"backup":  r.get("/api/v1", "serviceaccounts").at("metadata", "annotations", "example.com/role"),
	} {
		if got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

// An upgrade with --reuse-values does not get the defaults of values that the older chart lacked.
func TestHelmChartNeedsNoNewValues(t *testing.T) {
	workload := renderChart(t, "deployment.yaml", "--set=persistence=null,serviceAccount=null,podLabels=null,envFrom=null,minReadySeconds=null")
	if kind := workload.at("kind"); kind != "Deployment" {
		t.Errorf("the chart renders a %v", kind)
	}
	checkPods(t, workload, leaseProbe)
}

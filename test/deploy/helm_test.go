package deploy

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/test/realstore"
	"github.com/yacron2/yacron2/test/testcluster"
	"github.com/yacron2/yacron2/test/testutil"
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

// The API server has no kubelet, so the test itself starts an agent with the chart's configuration and account.
func TestHelmChart(t *testing.T) {
	testutil.Long(t, "starts an API server")
	if _, err := exec.LookPath("helm"); err != nil {
		testutil.Missing(t, "the program helm")
	}
	chart, dir := filepath.Join(root, "example", "kubernetes", "chart"), t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		testutil.Must(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	t.Setenv("KUBECACHEDIR", dir)
	mustRun(t, "helm", "lint", "--strict", chart)

	const name = "cron-yacron2"
	n := realstore.StartAPIServer(t).Namespace(t)
	get := func(group, resource string) object {
		var o map[string]any
		testutil.Must(t, yaml.Unmarshal(n.Server.Admin(t, http.MethodGet, group+"/namespaces/"+n.Name+"/"+resource+"/"+name, nil), &o))
		return o
	}
	admin := "--kubeconfig=" + n.AdminKubeconfig(t)
	mustRun(t, "helm", admin, "install", "cron", chart)
	token := get("/api/v1", "secrets").at("data", "token")
	mustRun(t, "helm", admin, "upgrade", "cron", chart, "--values", write("values.yaml", chartValues))
	if token == nil || get("/api/v1", "secrets").at("data", "token") != token {
		t.Error("the upgrade did not keep the token")
	}
	deployment := get("/apis/apps/v1", "deployments")
	checkPods(t, deployment)
	if image := deployment.at("spec", "template", "spec", "containers", "image"); image != "yacron2:"+version.Source {
		t.Errorf("the image is %v: set the version in Chart.yaml", image)
	}

	config := strings.NewReplacer(
		"*:8080", "127.0.0.1:0",
		"/secret/token", write("token", fmt.Sprint(token)),
		"/kubeconfig", n.Kubeconfig(t, n.Server.URL, n.Token(t, name)),
	).Replace(fmt.Sprint(get("/api/v1", "configmaps").at("data", "yacron2.yaml")))
	var log testutil.Buffer
	agent := exec.CommandContext(t.Context(), testcluster.Binary(t), "agent", "-config-file", write("yacron2.yaml", config))
	agent.Stdout, agent.Stderr = &log, &log
	testutil.Must(t, agent.Start())
	t.Cleanup(func() { agent.Wait() })
	testcluster.Eventually(t, "the job of the values runs", func() error {
		if log.Count("hello {{ braces }}") == 0 {
			return fmt.Errorf("the agent printed:\n%s", log.String())
		}
		return nil
	})
	if get("/apis/coordination.k8s.io/v1", "leases").at("spec", "holderIdentity") == nil {
		t.Error("the agent does not hold the Lease")
	}
}

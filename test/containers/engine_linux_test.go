package containers

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

var patient = testutil.Within(40*time.Second, testutil.Backoff(20*time.Millisecond, 250*time.Millisecond))

// engine is a running Docker or Podman.
type engine struct {
	*client.Client
	*registry
	dir, socket string
	argv, env   []string
	process     *exec.Cmd
	log         testutil.Buffer
}

func newEngine(tb testing.TB) *engine {
	requireIsolation(tb)
	dir, err := os.MkdirTemp("/run", "")
	require.NoError(tb, err)
	e := &engine{registry: startRegistry(tb), dir: dir, socket: filepath.Join(dir, "engine.sock")}
	e.Client, err = client.New(client.WithHost("unix://" + e.socket))
	require.NoError(tb, err)
	return e
}

func startDocker(tb testing.TB) *engine {
	e := newEngine(tb)
	dockerd := testutil.Program(tb, "dockerd", "docker.io")
	settings := "{}"
	if version, _ := exec.Command(dockerd, "--version").Output(); strings.Contains(string(version), " 20.") {
		settings = fmt.Sprintf(`{"deprecated-key-path": "%s/key.json"}`, e.dir) // The default is in /etc.
	}
	e.argv = []string{
		dockerd, "--config-file", writeFile(tb, e.dir+"/daemon.json", settings), "--host", e.DaemonHost(), "--live-restore",
		"--data-root", e.dir + "/data", "--exec-root", e.dir + "/run", "--pidfile", e.dir + "/pid", "--cgroup-parent", os.Getenv(cgroupVariable),
		"--iptables=false", "--bridge=none", "--storage-driver=vfs",
	}
	e.setUp(tb)
	return e
}

func startPodman(tb testing.TB) *engine {
	e := newEngine(tb)
	testutil.Program(tb, "catatonit", "catatonit")
	const settings = `[containers]
default_ulimits = ["nofile=1024:1024", "nproc=4096:4096"]
[engine]
cgroup_manager = "cgroupfs"
events_logger = "none"
runtime = "runc"
`
	e.env = []string{
		"CONTAINERS_CONF=" + writeFile(tb, e.dir+"/containers.conf", settings),
		"CONTAINERS_REGISTRIES_CONF=" + writeFile(tb, e.dir+"/registries.conf", fmt.Sprintf("[[registry]]\nlocation = %q\ninsecure = true\n", e.address)),
	}
	e.argv = []string{
		testutil.Program(tb, "podman", "podman"), "--root", e.dir + "/data", "--runroot", e.dir + "/run", "--storage-driver", "vfs",
		"system", "service", "--time", "0", e.DaemonHost(),
	}
	e.setUp(tb)
	return e
}

func (e *engine) setUp(tb testing.TB) {
	e.start(tb)
	tb.Cleanup(func() {
		all, _ := e.ContainerList(context.Background(), client.ContainerListOptions{All: true})
		for _, c := range all.Items {
			e.ContainerKill(context.Background(), c.ID, client.ContainerKillOptions{Signal: "KILL"})
		}
		e.stop()
	})
	for _, name := range []string{"busybox", "dash", "program"} {
		progress, err := e.ImagePull(tb.Context(), e.image(name), client.ImagePullOptions{RegistryAuth: registryAuth})
		require.NoError(tb, err)
		require.NoError(tb, progress.Wait(tb.Context()))
	}
}

func (e *engine) start(tb testing.TB) {
	e.process = exec.Command(e.argv[0], e.argv[1:]...)
	e.process.Env = append(os.Environ(), e.env...)
	e.process.Stdout, e.process.Stderr, e.process.WaitDelay = &e.log, &e.log, time.Second
	require.NoError(tb, e.process.Start())
	err := patient.Poll(func() error {
		_, err := e.Ping(tb.Context(), client.PingOptions{NegotiateAPIVersion: true})
		return err
	})
	require.NoError(tb, err, "log of the engine:\n%s", &e.log)
}

// stop ends the engine, and leaves its containers running.
func (e *engine) stop() {
	e.process.Process.Signal(syscall.SIGTERM)
	e.process.Wait()
}

func (e *engine) freeze(t *testing.T) (thaw func()) {
	process := e.process.Process
	require.NoError(t, process.Signal(syscall.SIGSTOP))
	thaw = func() { process.Signal(syscall.SIGCONT) }
	t.Cleanup(thaw)
	return thaw
}

// service describes a container that keeps running.
type service struct {
	name     string
	image    string // busybox by default
	replica  string // "PROJECT/SERVICE/NUMBER", or ""
	binds    []string
	cmd, env []string
}

func (e *engine) deploy(tb testing.TB, s service) {
	config := &container.Config{Image: e.image("busybox"), Entrypoint: []string{"sleep", "9000"}, Env: append(s.env, "WHO="+s.name)}
	if s.image != "" {
		config.Image = e.image(s.image)
	}
	if s.cmd != nil {
		config.Entrypoint = s.cmd
	}
	if parts := strings.Split(s.replica, "/"); len(parts) == 3 {
		const prefix = "com.docker.compose."
		config.Labels = map[string]string{
			prefix + "project": parts[0], prefix + "service": parts[1], prefix + "container-number": parts[2], prefix + "oneoff": "False",
		}
	}
	host := &container.HostConfig{NetworkMode: "none", Binds: s.binds}
	host.CgroupParent = "/" + os.Getenv(cgroupVariable)
	_, err := e.ContainerCreate(tb.Context(), client.ContainerCreateOptions{Name: s.name, Config: config, HostConfig: host})
	require.NoError(tb, err)
	_, err = e.ContainerStart(tb.Context(), s.name, client.ContainerStartOptions{})
	require.NoError(tb, err)
}

// remove kills and removes a container.
func (e *engine) remove(t *testing.T, name string) {
	_, err := e.ContainerKill(t.Context(), name, client.ContainerKillOptions{Signal: "KILL"})
	require.NoError(t, err)
	_, err = e.ContainerRemove(t.Context(), name, client.ContainerRemoveOptions{Force: true})
	require.NoError(t, err)
}

func (e *engine) isRunning(t *testing.T, name string) bool {
	found, err := e.ContainerInspect(t.Context(), name, client.ContainerInspectOptions{})
	require.NoError(t, err)
	return found.Container.State.Running
}

// awaitRemoval waits until no run of a job has a container any more.
func (e *engine) awaitRemoval(t *testing.T, job string) {
	t.Helper()
	patient.Await(t, "the containers of "+job+" are removed", func() bool {
		left, err := e.ContainerList(t.Context(), client.ContainerListOptions{All: true, Filters: client.Filters{}.Add("label", "yacron2.job="+job)})
		return err == nil && len(left.Items) == 0
	})
}

func writeFile(tb testing.TB, path, text string) string {
	require.NoError(tb, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(tb, os.WriteFile(path, []byte(text), 0o644))
	return path
}

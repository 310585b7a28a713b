package containers

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// cgroupVariable is set inside the namespaces. It names the parent of the containers' cgroups.
const cgroupVariable = "YACRON2_TEST_CGROUP"

func TestMain(m *testing.M) {
	flag.Parse()
	canIsolate := exec.Command("unshare", "--net", "--mount", "--pid", "--fork", "true").Run() == nil
	if os.Getenv(cgroupVariable) != "" || testing.Short() || !canIsolate {
		os.Exit(testcluster.Main(m, 4))
	}
	os.Exit(runIsolated())
}

// runIsolated runs the tests in new namespaces, with which all their processes, mounts and files end. The shell reaps orphans.
func runIsolated() int {
	const script = `ip link set lo up; for dir in /run /dev/shm; do mount -t tmpfs tmpfs $dir; done; "$@"; exit`
	parent := fmt.Sprint("yacron2-test-", os.Getpid())
	defer removeCgroups(parent)
	unshare := []string{"--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child", "sh", "-ec", script, "sh"}
	cmd := exec.Command("unshare", append(unshare, os.Args...)...)
	cmd.Env = append(os.Environ(), cgroupVariable+"="+parent)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

func removeCgroups(parent string) {
	var dirs []string
	filepath.WalkDir("/sys/fs/cgroup", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && strings.Contains(path+"/", "/"+parent+"/") {
			dirs = append(dirs, path)
		}
		return nil
	})
	for _, dir := range slices.Backward(dirs) {
		os.Remove(dir)
	}
}

func requireIsolation(tb testing.TB) {
	testutil.Long(tb, "it starts a container engine")
	if os.Getenv(cgroupVariable) == "" {
		testutil.Missing(tb, "root and namespaces")
	}
}

func TestDocker(t *testing.T) { runSuite(t, startDocker(t)) }
func TestPodman(t *testing.T) { runSuite(t, startPodman(t)) }

func runSuite(t *testing.T, e *engine) {
	t.Run("working engine", func(t *testing.T) {
		for name, test := range map[string]func(*testing.T, *engine){
			"command":            testCommand,
			"shells":             testShells,
			"names":              testNames,
			"time limit":         testTimeLimit,
			"if and finally":     testParts,
			"redeployment":       testRedeployment,
			"missing container":  testMissingContainer,
			"image":              testImage,
			"files and values":   testFilesAndValues,
			"stopped image":      testStoppedImage,
			"crash":              testCrash,
			"broken stream":      testBrokenStream,
			"upgrade":            testUpgrade,
			"replaced container": testReplacedAgentContainer,
			"recipe":             testComposeRecipe,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(t, e)
			})
		}
	})
	t.Run("frozen engine", func(t *testing.T) { testFrozenEngine(t, e) })
	t.Run("restarted engine", func(t *testing.T) { testRestartedEngine(t, e) })
}

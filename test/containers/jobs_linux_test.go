package containers

import (
	"encoding/base64"
	"fmt"
	"os"
	"testing"

	"github.com/moby/moby/client"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func testCommand(t *testing.T, e *engine) {
	e.deploy(t, service{name: "command"})
	a := startAgent(t, e, `
  - name: variables
    container: command
    user: 1234
    group: 99
    workingDirectory: /bin
    environment: {PATH: "/first:$PATH", API_TOKEN: very-secret-text, DOCKER_HOST: "unix:///of/job"}
    parameters: [{name: DAY, default: monday}]
    command: echo "$WHO $(id -u):$(id -g) $PWD $PATH $DAY $YACRON2_JOB_NAME ${OF_AGENT-none} $API_TOKEN"; cat
  - name: list
    container: command
    command: [echo, "$HOME; two  spaces"]
  - name: exit
    container: command
    command: echo broken >&2; exit 7
  - name: directory
    container: command
    workingDirectory: /missing
    command: echo started`)
	a.prints("variables", "command 1234:99 /bin /first:/bin:/of/image monday variables none ***")
	a.prints("list", "$HOME; two  spaces")
	a.fails("exit", "exited with code 7")
	a.fails("directory", "not started")
	assert.Contains(t, a.must("job", "try", "variables", a.dir+"/config"), "command 1234:99 /bin", "output of job try")
	patient.Await(t, "the state files are removed", func() bool {
		left, err := os.ReadDir(a.dir + "/data/containers")
		return err == nil && len(left) == 0
	})
}

func testShells(t *testing.T, e *engine) {
	e.deploy(t, service{name: "ash"})
	e.deploy(t, service{name: "dash", image: "dash"})
	e.deploy(t, service{name: "no-shell", image: "program"})
	a := startAgent(t, e, `
  - name: stops
    container: dash
    command: (exit 3); echo continued
  - name: pipeline
    container: ash
    command: (exit 4) | cat
  - name: old-shell
    container: dash
    command: (exit 5) | cat
  - name: own-shell
    container: dash
    shell: /bin/sh
    command: false | echo as written
  - name: no-shell
    container: no-shell
    command: [echo, started]`)
	a.fails("stops", "exited with code 3")
	a.fails("pipeline", "exited with code 4")
	if lacksPipefail(t) {
		a.fails("old-shell", "the command needs pipefail")
	} else {
		a.fails("old-shell", "exited with code 5")
	}
	a.prints("own-shell", "as written")
	a.fails("no-shell", "not started: /bin/sh cannot be started in the container no-shell")
}

func testNames(t *testing.T, e *engine) {
	e.deploy(t, service{name: "shop-web-2", replica: "shop/web/2"})
	e.deploy(t, service{name: "shop-web-10", replica: "shop/web/10"})
	e.deploy(t, service{name: "blog-web-1", replica: "blog/web/1"})
	a := startAgent(t, e, `
  - name: replica
    container: shop/web
    command: echo in $WHO
  - name: ambiguous
    container: web
    command: echo in $WHO`)
	a.prints("replica", "in shop-web-2")
	a.fails("ambiguous", "it can mean blog/web or shop/web")
}

func testRedeployment(t *testing.T, e *engine) {
	a := startAgent(t, e, `
  - name: interrupted
    container: api
    command: echo yes >/shared/started; sleep 7001
  - name: delayed
    container: api
    command: echo $WHO >/shared/delayed
  - name: impatient
    container: missing
    executionTimeout: 3s
    command: "true"`)
	e.deploy(t, service{name: "old-api", replica: "store/api/1", binds: a.binds()})
	a.must("run", "interrupted")
	a.awaitFile("started")
	e.remove(t, "old-api")
	a.awaitRecord("interrupted", "the container api stopped during the run")

	a.must("run", "delayed")
	a.fails("impatient", "not started: the run was ended while it was waiting")
	e.deploy(t, service{name: "new-api", replica: "store/api/1", binds: a.binds()})
	a.awaitRecord("delayed", "1 success")
	assert.Equal(t, "new-api\n", a.read("delayed"), "container of the delayed run")
}

func testMissingContainer(t *testing.T, e *engine) {
	a := startAgent(t, e, `
  - schedule: "@yearly"
    name: early
    container: deployed-later
    command: "true"`)
	status := a.awaitOutput("there is no container or Compose service deployed-later", "status")
	assert.Contains(t, status, "The job still fires", "advice")
	assert.NotContains(t, status, "reload", "advice")
	e.deploy(t, service{name: "deployed-later"})
	a.awaitOutput("All is well.", "status")
}

func testImage(t *testing.T, e *engine) {
	_, err := e.VolumeCreate(t.Context(), client.VolumeCreateOptions{Name: "shop_data"})
	require.NoError(t, err)
	a := startAgent(t, e, `
  - name: own-command
    image: REGISTRY/program
    network: none
  - name: list
    image: REGISTRY/program
    network: none
    command: [env]
    environment: {PATH: "$PATH:/last"}
  - name: private
    image: REGISTRY/private
    network: none
    volumes: ["DIR/shared:/shared", "shop_data:/data:ro"]
    command: touch /data/file || echo $IMAGE >/shared/written
  - name: no-volume
    image: REGISTRY/busybox
    network: none
    volumes: ["shop:/data"]
    command: "true"
  - name: no-path
    image: REGISTRY/busybox
    network: none
    volumes: ["DIR/missing:/data"]
    command: "true"
  - name: processor
    image: REGISTRY/busybox
    network: none
    cpuLimit: 0.5
    command: cat /sys/fs/cgroup/cpu.max || cat /sys/fs/cgroup/cpu/cpu.cfs_quota_us
  - name: memory
    image: REGISTRY/busybox
    network: none
    memoryLimit: 32M
    command: dd if=/dev/zero of=/dev/null bs=200M count=1`)
	a.prints("own-command", "entrypoint own command")
	a.prints("list", "PATH=/bin:/of/image:/last")
	a.fails("no-volume", "there is no volume shop")
	a.fails("no-path", a.dir+"/missing")
	assert.NoDirExists(t, a.dir+"/missing", "source of the volume")
	a.prints("processor", "50000")
	a.fails("memory", "out of memory")

	a.fails("private", "cannot be pulled")
	login := base64.StdEncoding.EncodeToString([]byte(registryUser + ":" + registryPassword))
	writeFile(t, a.dir+"/config.json", fmt.Sprintf(`{"auths": {%q: {"auth": %q}}}`, e.address, login))
	a.must("run", "-wait", "private")
	assert.Equal(t, "private\n", a.read("written"), "file in the volume")
	for _, job := range []string{"own-command", "no-path", "memory"} {
		e.awaitRemoval(t, job)
	}
}

func testFilesAndValues(t *testing.T, e *engine) {
	a := newAgent(t, e, `
  - name: source
    image: REGISTRY/busybox
    network: none
    user: 1234
    script: [source.sh, argument]
    files: [lib/text]
  - after: [source]
    name: step
    parameters: [{name: VALUE, from: source}]
    command: echo $VALUE >DIR/shared/value`)
	writeFile(t, a.dir+"/config/source.sh", `echo "VALUE=$1-$(cat $YACRON2_FILES/lib/text)" | cat >>$YACRON2_OUTPUT`+"\n")
	writeFile(t, a.dir+"/config/lib/text", "shipped")
	a.start()
	a.must("chain", "run", "source")
	a.awaitFile("value")
	assert.Equal(t, "argument-shipped\n", a.read("value"), "value of the step")
}

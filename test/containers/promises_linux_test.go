package containers

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
)

// The jobs of these tests sleep for numbers of seconds by which processesWith recognises them.

// stubborn is a command whose first process ends at SIGTERM. It leaves one process that needs time to clean up, and two that
// ignore SIGTERM. One of these also has neither the run's session nor its variables.
func stubborn(seconds int) string {
	return fmt.Sprintf(`|
      sh -c 'trap "sleep 0.2; echo yes >/shared/cleaned; exit" TERM; while :; do sleep 0.1; done' &
      sh -c 'trap "" TERM; sleep %[1]d' &
      env -i /bin/setsid /bin/sh -c 'trap "" TERM; echo yes >/shared/started; /bin/sleep %[1]d' &
      wait`, seconds)
}

// untilTold counts its starts, and exits with a code when the test tells it to.
func untilTold(code int) string {
	return fmt.Sprintf(`|
      echo start >>/shared/$YACRON2_JOB_NAME
      until [ -e /shared/$YACRON2_JOB_NAME-end ]; do sleep 0.2; done
      exit %d`, code)
}

// chatty is like untilTold, but keeps writing to both streams. Docker reports such a command as ended as soon as its helper has died.
const chatty = `|
      echo start >>/shared/$YACRON2_JOB_NAME
      until [ -e /shared/$YACRON2_JOB_NAME-end ]; do echo working; echo warning >&2; echo line >>/shared/$YACRON2_JOB_NAME-lines; sleep 0.1; done
      echo last line; exit 40`

func testTimeLimit(t *testing.T, e *engine) {
	a := startAgent(t, e, `
  - name: limited
    container: limited
    executionTimeout: 2s
    command: sleep 7101; true
  - name: cancelled
    container: limited
    killTimeout: 4s
    command: `+stubborn(7102)+`
  - name: bystander
    container: limited
    command: echo yes >/shared/bystander; sleep 7103`)
	e.deploy(t, service{name: "limited", image: "dash", binds: a.binds()})
	a.must("run", "bystander")
	a.awaitFile("bystander")

	a.fails("limited", "timed out")
	assert.Empty(t, processesWith("sleep 7101"), "processes after the time limit")

	a.must("run", "cancelled")
	a.awaitFile("started")
	a.must("cancel", "cancelled")
	assert.Empty(t, processesWith("sleep 7102"), "processes after the cancellation")
	assert.NotEmpty(t, a.read("cleaned"), "a child should have time to handle SIGTERM")

	assert.NotEmpty(t, processesWith("sleep 7103"), "processes of the other job")
	a.signal(syscall.SIGTERM, "waiting for running jobs")
	a.signal(syscall.SIGTERM, "agent: stopped")
	assert.Empty(t, processesWith("sleep 7103"), "processes after the shutdown")
	assert.True(t, e.isRunning(t, "limited"), "the service should still be running")
}

func testStoppedImage(t *testing.T, e *engine) {
	a := startAgent(t, e, `
  - name: stopped-image
    image: REGISTRY/dash
    network: none
    volumes: ["DIR/shared:/shared"]
    killTimeout: 4s
    command: `+stubborn(7201)+`
  - name: stopped-list
    image: REGISTRY/program
    network: none
    killTimeout: 1h
    command: [sleep, "7202"]`)
	a.must("run", "stopped-image")
	a.awaitFile("started")
	a.must("cancel", "stopped-image")
	assert.Empty(t, processesWith("sleep 7201"), "processes after the cancellation")
	assert.NotEmpty(t, a.read("cleaned"), "a child should have time to handle SIGTERM")
	e.awaitRemoval(t, "stopped-image")

	a.must("run", "stopped-list")
	patient.Await(t, "the helper, init and sleep run", func() bool { return len(processesWith("sleep 7202")) == 3 })
	a.must("cancel", "stopped-list")
	assert.Empty(t, processesWith("sleep 7202"), "processes after the cancellation")
}

func testCrash(t *testing.T, e *engine) {
	a := startAgent(t, e, `
  - name: continues
    container: crash
    command: `+chatty+`
  - name: ends-meanwhile
    container: crash
    command: `+untilTold(12)+`
  - name: loses-helper
    container: crash
    killTimeout: 0
    command: echo yes >/shared/loses-helper; sleep 7301`)
	e.deploy(t, service{name: "crash", binds: a.binds()})
	a.must("run", "loses-helper")
	a.awaitFile("loses-helper")
	a.killHelpers()
	for _, job := range []string{"continues", "ends-meanwhile"} {
		a.must("run", job)
		a.awaitFile(job)
	}
	a.expectRunning("loses-helper")

	a.kill()
	a.touch("ends-meanwhile-end")
	patient.Await(t, "one helper exits", func() bool { return len(processesWith("-container-helper "+a.dir)) == 1 })
	a.start()
	a.awaitRecord("ends-meanwhile", "code 12")
	a.expectRunning("continues")
	a.touch("continues-end")
	a.awaitRecord("continues", "code 40")
	assert.Contains(t, a.must("job", "logs", "continues"), "last line", "output after the crash")

	a.expectRunning("loses-helper")
	a.must("cancel", "loses-helper")
	assert.Empty(t, processesWith("sleep 7301"), "processes after the cancellation")
}

func testBrokenStream(t *testing.T, e *engine) {
	a := startAgent(t, e, `
  - name: chatty
    container: broken-stream
    command: `+chatty)
	e.deploy(t, service{name: "broken-stream", binds: a.binds()})
	a.must("run", "chatty")
	a.awaitFile("chatty")
	a.killHelpers()
	before := strings.Count(a.read("chatty-lines"), "\n")
	patient.Await(t, "the command continues", func() bool { return strings.Count(a.read("chatty-lines"), "\n") > before+30 })
	a.expectRunning("chatty")
	a.touch("chatty-end")
	assert.Regexp(t, "code 40|the container engine does not have the result", a.awaitRecord("chatty", "1 run kept"), "history")
}

func testUpgrade(t *testing.T, e *engine) {
	a := startAgent(t, e, `
  - name: with-helper
    container: upgrade
    command: `+untilTold(21)+`
  - name: without-helper
    container: upgrade
    command: `+untilTold(22))
	e.deploy(t, service{name: "upgrade", binds: a.binds()})
	a.must("run", "without-helper")
	a.awaitFile("without-helper")
	a.killHelpers()
	a.must("run", "with-helper")
	a.awaitFile("with-helper")

	a.signal(syscall.SIGUSR2, "took over from the previous agent")
	for job, record := range map[string]string{"with-helper": "code 21", "without-helper": "code 22"} {
		a.expectRunning(job)
		a.touch(job + "-end")
		a.awaitRecord(job, record)
		assert.Equal(t, "start\n", a.read(job), "starts of %s", job)
	}
}

// The agent's container has only the program, the agent's directory and the engine's socket. The helpers die with it.
func testReplacedAgentContainer(t *testing.T, e *engine) {
	a := newAgent(t, e, `
  - name: in-service
    container: app
    command: `+untilTold(31)+`
  - name: in-image
    image: REGISTRY/busybox
    network: none
    volumes: ["DIR/shared:/shared"]
    command: `+untilTold(32)+`
  - name: image-ends
    image: REGISTRY/busybox
    network: none
    volumes: ["DIR/shared:/shared"]
    command: `+untilTold(0))
	e.deploy(t, service{name: "own-app", replica: "own/app/1", binds: a.binds()})
	e.deploy(t, service{name: "other-app", replica: "other/app/1"})
	agent := service{
		name: "own-agent", replica: "own/agent/1", cmd: []string{"/yacron2", "agent", "-config-dir", a.dir + "/config"},
		binds: []string{a.binary + ":/yacron2", a.dir + ":" + a.dir, e.socket + ":/var/run/docker.sock"},
	}
	e.deploy(t, agent)
	a.awaitOutput("SCHEDULE", "job", "list")
	jobs := []string{"in-service", "in-image", "image-ends"}
	for _, job := range jobs {
		a.must("run", job)
		a.awaitFile(job)
	}

	e.remove(t, agent.name)
	a.touch("image-ends-end")
	e.deploy(t, agent)
	a.awaitRecord("image-ends", "1 success")
	for job, record := range map[string]string{"in-service": "code 31", "in-image": "code 32"} {
		a.expectRunning(job)
		a.touch(job + "-end")
		a.awaitRecord(job, record)
	}
	for _, job := range jobs {
		assert.Equal(t, "start\n", a.read(job), "starts of %s", job)
		e.awaitRemoval(t, job)
	}
}

func testFrozenEngine(t *testing.T, e *engine) {
	a := startAgent(t, e, `
  - name: waits
    container: frozen
    executionTimeout: 4s
    killTimeout: 0
    command: echo yes >/shared/waits; sleep 7401
  - name: given-up
    container: frozen
    command: echo yes >/shared/given-up; sleep 7402
  - name: too-late
    container: frozen
    executionTimeout: 1s
    command: echo yes >/shared/too-late
  - name: on-host
    command: echo unaffected`)
	e.deploy(t, service{name: "frozen", binds: a.binds()})
	for _, job := range []string{"given-up", "waits"} {
		a.must("run", job)
		a.awaitFile(job)
	}
	thaw := e.freeze(t)
	a.killHelpers()
	a.prints("on-host", "unaffected")
	a.fails("too-late", "not started")

	for _, job := range []string{"waits", "given-up"} {
		a.awaitOutput("A run of "+job+" counts as running until its end is confirmed, but the container engine does not answer", "status")
		why := a.must("why", job)
		assert.Contains(t, why, "A run of "+job+" counts as running until its end is confirmed", "explanation of why")
		assert.Contains(t, why, "yacron2 cancel -lost "+job, "advice of why")
		a.expectRunning(job)
	}
	a.must("cancel", "-lost", "given-up")
	a.awaitRecord("given-up", "a user gave the run up")

	thaw()
	a.awaitRecord("waits", "timed out")
	assert.Empty(t, processesWith("sleep 7401"), "processes after the time limit")
	patient.Await(t, "the work that was given up is killed", func() bool { return len(processesWith("sleep 7402")) == 0 })
	assert.Empty(t, a.read("too-late"), "a run that was not started should not start later")
}

// The containers outlive the engine, which may forget their commands.
func testRestartedEngine(t *testing.T, e *engine) {
	a := startAgent(t, e, `
  - name: survivor
    container: restarted
    command: echo yes >/shared/survivor; sleep 7501`)
	e.deploy(t, service{name: "restarted", binds: a.binds()})
	a.must("run", "survivor")
	a.awaitFile("survivor")
	e.stop()
	e.start(t)
	a.command("cancel", "survivor") // The engine may have ended the command.
	assert.Contains(t, a.must("job", "history", "survivor"), "0 success", "history")
	assert.Empty(t, processesWith("sleep 7501"), "processes after the run")
}

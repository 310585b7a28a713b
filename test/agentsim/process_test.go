package agentsim

import (
	"context"
	"fmt"
	"hash/crc32"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/run"
)

// process is a run of a job. Its command says how many milliseconds it takes, and that one in so many runs fails.
type process struct {
	attempt
	part        string // ifPart, finallyPart, or "" for the command
	told        string // the value of YACRON2_RESULT
	id, command string
	on          *machine
	limited     bool
	received    map[string]string // by the job that has written the value; see valuePrefix
	ahead       time.Duration     // the error of the wall clock at its start
	loaded      time.Time         // of the last reload before it
	cancel      context.CancelFunc
	kill        context.CancelFunc
	cancelled   atomic.Bool // by the agent
	done        chan struct{}
	result      run.Result // with the start at once, and the rest after done
	killed      bool       // by a power failure
}

// memoryOfARun is what each run needs. Under a lower limit, the run loses a process but keeps its exit code.
const memoryOfARun = 64 << 20

// valuePrefix precedes the name of a job in the variable to which each of its runs writes its random ID.
const valuePrefix = "OF_"

// stubborn begins the names of the jobs that ignore SIGTERM.
const stubborn = "stubborn"

// attempt is what must start only once.
type attempt struct {
	job    string
	firing time.Time // zero for a manual start
	number int
}

func (p *process) String() string {
	return fmt.Sprintf("%s %s/%d on %s at %s", p.job+p.part, clock(p.firing), p.number, p.on.name, clock(p.result.StartedAt))
}

// Start implements agent.Machine.
func (m *machine) Start(spec run.Spec) scheduler.Process {
	env := make(map[string]string)
	for _, pair := range spec.Env {
		key, value, _ := strings.Cut(pair, "=")
		env[key] = value
	}
	p := &process{id: env["YACRON2_RUN_ID"], on: m, done: make(chan struct{}), result: run.Result{PID: 1, StartedAt: time.Now()}}
	p.job = spec.JobName
	p.result.OutOfMemory = spec.Limits.Memory > 0 && spec.Limits.Memory < memoryOfARun
	p.ahead = time.Duration(m.ahead.Load())
	p.firing, _ = time.Parse(time.RFC3339, env["YACRON2_FIRING"])
	p.number, _ = strconv.Atoi(env["YACRON2_ATTEMPT"])
	p.received = make(map[string]string)
	for key, value := range env {
		if source, isValue := strings.CutPrefix(key, valuePrefix); isValue {
			p.received[source] = value
		}
	}
	var lasts, fails uint32
	p.part, p.command = cutPart(spec.Argv[len(spec.Argv)-1])
	p.told = env["YACRON2_RESULT"]
	_, _ = fmt.Sscan(p.command, &lasts, &fails, &p.limited)
	if m.mixed && p.job != "broken" && time.Since(m.began) > relief {
		lasts, fails = 0, 0
	}
	if m.hasParts && p.part == ifPart && time.Since(m.began) > faultsTo {
		fails = 0
	}
	if m.behave != nil {
		lasts, fails = m.behave(attempt{p.job + p.part, p.firing, p.number})
	}
	if m.sick.Load() {
		fails = 1
	}
	living, kill := context.WithCancel(m.alive)
	ctx, cancel := context.WithCancel(living)
	p.cancel, p.kill = cancel, kill
	exitsAfter := time.Second / 5
	if strings.HasPrefix(p.job, stubborn) {
		exitsAfter = spec.KillTimeout
	}
	if reason := m.Obstacle(spec); reason != "" {
		p.result = run.Result{StartedAt: time.Now(), FinishedAt: time.Now(), StartError: reason, ExitCode: run.ExitNotFound}
		kill()
		close(p.done)
		return p
	}
	assert.NoError(m.t, os.WriteFile(env["YACRON2_OUTPUT"], []byte(valuePrefix+p.job+"="+p.id), 0o600), "value of %v", p)
	if m.alive.Err() == nil {
		m.addProcess(p)
		m.logf("start of %v", p)
	}
	go func() {
		defer close(p.done)
		defer kill()
		select {
		case <-time.After(time.Duration(lasts) * time.Millisecond):
			if fails > 0 && crc32.ChecksumIEEE(fmt.Append(nil, m.seed, p.job+p.part, clock(p.firing), p.number))%fails == 0 {
				p.result.ExitCode = 1
			}
		case <-ctx.Done():
			select {
			case <-time.After(exitsAfter):
			case <-living.Done():
			}
			p.result.ExitCode, p.result.Cancelled, p.killed = -15, true, m.alive.Err() != nil
			p.result.AllEnded = true
		}
		m.awaitThaw()
		p.result.FinishedAt = time.Now()
	}()
	return p
}

func (m *machine) addProcess(p *process) {
	m.mu.Lock()
	defer m.mu.Unlock()
	p.loaded = m.loaded
	if p.part == "" {
		m.processes = append(m.processes, p)
	} else {
		m.parts = append(m.parts, p)
	}
}

func (p *process) PID() int              { return 1 }
func (p *process) GivenPID() int         { return 1 }
func (p *process) Done() <-chan struct{} { return p.done }
func (p *process) Cancel()               { p.cancelled.Store(true); p.cancel() }
func (p *process) Kill()                 { p.kill() }
func (p *process) Log() *run.Log         { return nil }

// Result returns the times by the machine's clock. p.result has the true times.
func (p *process) Result() run.Result {
	<-p.done
	result := p.result
	result.StartedAt, result.FinishedAt = result.StartedAt.Add(p.ahead), result.FinishedAt.Add(p.ahead)
	return result
}

package run

import (
	"cmp"
	"os"
	"unsafe"

	"golang.org/x/sys/windows"
)

// group is the job object that contains all processes of a run. Terminating only the child would end cmd.exe, and
// leave the program that it started running.
type group struct {
	job windows.Handle // 0 if the system refused the job object
}

// newGroup puts a suspended process into a new job object, and then resumes it. In this order, the process cannot
// start a child outside the job object.
func newGroup(process *os.Process) (group, error) {
	var g group
	var resumeErr error
	err := process.WithHandle(func(handle uintptr) {
		g.job = newJobObject(windows.Handle(handle))
		if status, _, _ := ntResumeProcess.Call(handle); status != 0 {
			g.close()
			resumeErr = windows.NTStatus(status)
		}
	})
	return g, cmp.Or(err, resumeErr)
}

// ResumeThread is not an option, because os.StartProcess closes the handle of the main thread.
var ntResumeProcess = windows.NewLazySystemDLL("ntdll.dll").NewProc("NtResumeProcess")

// newJobObject returns a job object that contains the process. It returns 0 if the system refuses, which can happen
// when the agent itself runs in a restricted job object.
func newJobObject(process windows.Handle) windows.Handle {
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return 0
	}
	_, err = windows.SetInformationJobObject(job, windows.JobObjectExtendedLimitInformation,
		uintptr(unsafe.Pointer(&jobLimits)), uint32(unsafe.Sizeof(jobLimits)))
	if err != nil || windows.AssignProcessToJobObject(job, process) != nil {
		_ = windows.CloseHandle(job)
		return 0
	}
	return job
}

// jobLimits lets a program detach a child on purpose, as setsid does on Unix.
var jobLimits = windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION{
	BasicLimitInformation: windows.JOBOBJECT_BASIC_LIMIT_INFORMATION{LimitFlags: windows.JOB_OBJECT_LIMIT_BREAKAWAY_OK},
}

// close releases the job object. Its remaining processes continue.
func (g group) close() {
	if g.job != 0 {
		_ = windows.CloseHandle(g.job)
	}
}

// terminateAll kills the processes immediately, because Windows has no equivalent of SIGTERM.
func (c *child) terminateAll() { _ = c.killAll() }

func (c *child) killAll() error {
	if c.group.job == 0 {
		return c.process.Kill()
	}
	return windows.TerminateJobObject(c.group.job, 1)
}

func (c *child) anyRunning() bool { return false }

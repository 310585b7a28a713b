package container

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/pkg/stdcopy"
	containers "github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/run"
)

// This file runs a job in a new container, and finds its result.

const (
	// createLimit is how long the engine may take to create and start a container, not counting the pull.
	createLimit = 5 * time.Minute
	// cpuPeriod is the period of a CPU limit, in microseconds.
	cpuPeriod = 100_000
)

// containerName returns the name of the run's own container.
func (w *work) containerName() string { return "yacron2-" + w.Request.RunID }

// runImage creates and starts the run's container, and returns when its output has ended. ctx only limits the start.
func (h *helper) runImage(ctx context.Context) error {
	imageEnv, err := h.provideImage(ctx)
	if err != nil {
		return err
	}
	h.announce("creating the container")
	ctx, cancel := context.WithTimeout(ctx, createLimit)
	defer cancel()
	if err := h.create(ctx, withPathOf(imageEnv, h.env)); err != nil {
		return err
	}
	if err := h.upload(ctx); err != nil {
		return fmt.Errorf("the job's files cannot be copied into the container: %w", err)
	}
	stream, err := h.engine.ContainerAttach(ctx, h.containerName(), client.ContainerAttachOptions{Stream: true, Stdout: true, Stderr: true})
	if err != nil {
		return err
	}
	defer stream.Close()
	if err := h.begin(nil); err != nil {
		return err
	}
	if _, err := h.engine.ContainerStart(ctx, h.containerName(), client.ContainerStartOptions{}); err != nil {
		return err
	}
	_, _ = stdcopy.StdCopy(h.stdout, h.stderr, stream.Reader) // The engine knows the result, even if the stream has broken.
	return nil
}

func (h *helper) create(ctx context.Context, env []string) error {
	r := &h.Request
	config := &containers.Config{
		Image: r.Image, Env: env, User: r.User, WorkingDir: r.Dir, AttachStdout: true, AttachStderr: true,
		Labels:      map[string]string{"yacron2.job": r.Job, "yacron2.run": r.RunID},
		Healthcheck: &containers.HealthConfig{Test: []string{"NONE"}}, // The image's check is meant for its server.
	}
	argv := h.argv
	if r.Supervisor != "" {
		argv = append([]string{r.Supervisor, "-c", superviseScript, scriptName}, argv...)
	}
	if len(argv) > 0 {
		config.Entrypoint, config.Cmd = argv[:1], argv[1:]
	}
	host := &containers.HostConfig{
		Init:        new(true),                          // PID 1 would ignore SIGTERM.
		LogConfig:   containers.LogConfig{Type: "none"}, // A log would store secrets before the agent masks them.
		NetworkMode: containers.NetworkMode(r.Network),
		Resources:   containers.Resources{Memory: r.Memory, MemorySwap: r.Memory},
	}
	if r.CPU > 0 { // Podman ignores NanoCPUs.
		host.CPUPeriod, host.CPUQuota = cpuPeriod, int64(r.CPU*cpuPeriod)
	}
	for _, volume := range r.Volumes {
		m, err := h.existingMount(ctx, volume)
		if err != nil {
			return err
		}
		host.Mounts = append(host.Mounts, m)
	}
	if err := h.file.add(state{Host: h.engine.DaemonHost()}); err != nil { // The agent removes the container from there.
		return err
	}
	if err := h.checkPathsOnPodman(ctx, host.Mounts); err != nil {
		return err
	}
	_, err := h.engine.ContainerCreate(ctx, client.ContainerCreateOptions{Name: h.containerName(), Config: config, HostConfig: host})
	return err
}

// existingMount returns the mount for an item of the key volumes. The engine would create a missing volume.
func (h *helper) existingMount(ctx context.Context, volume string) (mount.Mount, error) {
	m, err := parseVolume(volume)
	if err != nil || m.Type == mount.TypeBind {
		return m, err
	}
	found, err := h.engine.VolumeInspect(ctx, m.Source, client.VolumeInspectOptions{})
	isOtherVolume := err == nil && found.Volume.Name != m.Source // Podman accepts the beginning of a name.
	if errdefs.IsNotFound(err) || isOtherVolume {
		return m, fmt.Errorf("there is no volume %s; the full name of a Compose project's volume is PROJECT_%[1]s", m.Source)
	}
	return m, err
}

// CheckVolume returns what is wrong with an item of the key volumes, or nil.
func CheckVolume(text string) error {
	_, err := parseVolume(text)
	return err
}

var volumeName = lazyregexp.New(`^[a-zA-Z0-9][a-zA-Z0-9_.-]*$`)

func parseVolume(text string) (m mount.Mount, err error) {
	source, rest, _ := strings.Cut(text, ":")
	target, mode, hasMode := strings.Cut(rest, ":")
	m = mount.Mount{Type: mount.TypeBind, Source: source, Target: target, ReadOnly: mode == "ro"}
	switch {
	case !path.IsAbs(target):
		return m, errors.New("it needs an absolute path in the container")
	case hasMode && mode != "ro" && mode != "rw":
		return m, errors.New("the only options are ro and rw")
	case volumeName().MatchString(source):
		m.Type = mount.TypeVolume
	case !path.IsAbs(source):
		return m, errors.New("its source is neither an absolute path nor the name of a volume")
	}
	return m, nil
}

// hasProcesses reports whether a container may have processes. Podman has more states than Docker, such as "stopping".
func hasProcesses(s *containers.State) bool {
	switch s.Status {
	case containers.StateCreated, containers.StateExited, containers.StateDead, containers.StateRestarting, "configured", "stopped":
		return false
	}
	return true
}

// observeContainer implements observe for the run's own container. It also fetches the values for later steps.
func (w *work) observeContainer(ctx context.Context) (*result, error) {
	found, err := w.engine.ContainerInspect(ctx, w.containerName(), client.ContainerInspectOptions{})
	if errdefs.IsNotFound(err) {
		return &result{Code: run.ExitUnknown, At: time.Now(), Cause: "the run's container was removed"}, nil
	}
	if err != nil {
		return nil, err
	}
	s := found.Container.State
	if hasProcesses(s) {
		return nil, nil
	}
	finished, _ := time.Parse(time.RFC3339Nano, s.FinishedAt) // It is zero unless the container has run.
	if s.Status == containers.StateCreated || finished.IsZero() {
		return &result{Code: run.ExitUnknown, At: time.Now(), NeverBegan: true}, nil
	}
	r := &result{Code: s.ExitCode, At: finished, OutOfMemory: s.OOMKilled}
	switch limit := w.Request.Memory; {
	case r.Code < 0:
		r.Code = run.ExitUnknown
	case r.OutOfMemory && limit == 0:
		r.Cause = "out of memory: the kernel killed a process (the engine's machine ran out of memory)"
	case !r.OutOfMemory && limit > 0 && r.Code == exitKilled && !w.Signalled: // Podman can miss such a kill.
		r.Cause = fmt.Sprintf("killed, probably because it ran out of memory (memoryLimit is %d MiB)", limit>>20)
	}
	return r, w.downloadValues(ctx)
}

// removeContainer removes the run's own container with its anonymous volumes, and kills it first if necessary.
func (w *work) removeContainer(ctx context.Context) error {
	_, err := w.engine.ContainerRemove(ctx, w.containerName(), client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
	if errdefs.IsNotFound(err) {
		return nil
	}
	return err
}

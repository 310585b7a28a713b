package config

import (
	"runtime"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/container"
)

// container checks the keys container, image, network and volumes, and refuses the settings that cannot hold in a container.
func (b *jobBuilder) container() {
	b.choosePlace()
	j := b.job
	if j.Image == "" {
		for _, key := range []string{"network", "volumes"} {
			if n := b.own.Get(key); n != nil {
				b.Fail(n.Pos, key, key+" applies only to the new container of a job with image", "set image, or remove this key")
			}
		}
		j.Network, j.Volumes = "", nil
	}
	switch {
	case j.Container != "":
		b.checkRunningContainer(b.all.Get("container"))
		b.checkAnyContainer("container")
	case j.Image != "":
		b.checkImage(b.all.Get("image"))
		b.checkAnyContainer("image")
	default:
		b.noteEngineCommand()
	}
}

// choosePlace leaves at most one of container and image. The job's own key takes precedence over the other key in defaults.
func (b *jobBuilder) choosePlace() {
	j := b.job
	ownsContainer, ownsImage := b.own.Str("container") != "", b.own.Str("image") != ""
	switch {
	case j.Approval && ownsContainer:
		b.Fail(b.own.Get("container").Pos, "container", "an approval runs no command, so it cannot have a container", "remove this key")
		fallthrough
	case j.Approval:
		j.Container, j.Image = "", ""
	case j.Container == "" || j.Image == "":
	case ownsContainer == ownsImage:
		b.Fail(b.all.Get("image").Pos, "image", "a job cannot have both container and image",
			"keep container to use a running container, or image to get a new container for each run")
	case ownsContainer:
		j.Image = ""
	default:
		j.Container = ""
	}
	if n := b.own.Get("image"); n != nil && !n.Bad && !ownsImage && !j.Approval && b.commandValue() == nil {
		b.Fail(n.Pos, "image", "the job has neither an image nor a command", "name an image, or set command")
	}
}

func (b *jobBuilder) checkRunningContainer(n *tree.Node) {
	j := b.job
	if !container.IsName(j.Container) {
		b.must(n, "container", "the name of a container, a Compose service, or PROJECT/SERVICE")
	}
	const useImage = "use image instead of container"
	b.refuseIn("container", "script", true, useImage+", or write a command")
	b.refuseIn("container", "files", len(b.all.Get("files").Elements()) > 0, useImage)
	b.refuseIn("container", "memoryLimit", textOr(b.all.Get("memoryLimit"), "null") != "null", useImage+", or limit the container itself")
	b.refuseIn("container", "cpuLimit", j.CPULimit != 0, useImage+", or limit the container itself")

	inCluster := b.cfg.Cluster != nil && b.cfg.Cluster.ElectLeader || b.bundled()
	if inCluster && j.ClusterPolicy != election.EveryNode && len(j.Nodes) == 0 {
		b.Warn(n.Pos, "container", "the job has no nodes, so it can be given to a node that lacks the container "+j.Container,
			"list the nodes that have the container in nodes")
	}
}

func (b *jobBuilder) checkImage(n *tree.Node) {
	if err := container.CheckImage(b.job.Image); err != nil {
		b.Fail(n.Pos, "image", diag.Quote(n.Text)+" is not the name of an image: "+err.Error(), "write a name such as postgres:18")
	}
	for _, item := range b.all.Get("volumes").Elements() {
		if err := container.CheckVolume(item.Text); err != nil && item.Kind == tree.Scalar && !item.Bad {
			b.Fail(item.Pos, "volumes", "the volume "+diag.Quote(item.Text)+" is invalid: "+err.Error(), "write /srv/data:/data or NAME:/data, optionally followed by :ro")
		}
	}
	if n := b.own.Get("command"); n.Is(tree.Scalar) && n.Blank() {
		b.Fail(n.Pos, "command", "the command is empty", "to run the image's own command, remove this key")
	}
}

// checkAnyContainer checks a job that has the given key, which is container or image.
func (b *jobBuilder) checkAnyContainer(key string) {
	j := b.job
	b.refuseIn(key, "lostAfter", j.LostAfter != 0, "remove lostAfter: the agent cannot stop a run in time while the container engine hangs")
	b.refuseIn(key, "nice", j.Nice != 0, "begin the command with nice")
	if n := b.all.Get("group"); n != nil && b.all.Get("user") == nil {
		b.Fail(n.Pos, "group", "in a container, group needs user", "set user too")
	}
	if runtime.GOOS != "linux" && !b.disk.portable && !j.Excluded {
		b.Fail(b.all.Get(key).Pos, key, "jobs in containers need an agent on Linux", "run the agent in a container, and mount the engine's socket")
	}
}

// refuseIn records an error for a key that cannot be combined with the key place, which is container or image. It accepts the
// key if hasEffect is false.
func (b *jobBuilder) refuseIn(place, key string, hasEffect bool, hint string) {
	n := b.all.Get(key)
	if n == nil || n.Bad || !hasEffect {
		return
	}
	if b.own.Get(key) == nil {
		hint = "move " + tree.Spell(n, key) + " from defaults to the jobs that need it"
	}
	b.Fail(n.Pos, key, tree.Spell(n, key)+" cannot be combined with "+place, hint)
}

// engineCommand matches the beginning of a command that runs work in a container. The group is exec or run.
var engineCommand = lazyregexp.New(`^\s*(?:exec\s+|sudo\s+)?(?:\S*/)?(?:docker|podman)(?:[- ]compose(?:\s+-\S+(?:\s+[^-\s]\S*)?)*?|\s+container)?\s+(exec|run)\s`)

// noteEngineCommand notes a command whose work would outlive its run. Crontabs cannot use the keys that prevent that.
func (b *jobBuilder) noteEngineCommand() {
	n := b.own.Get("command")
	if n == nil || b.own.Src != nil && b.own.Src.Dialect == tree.Crontab {
		return
	}
	c := &b.job.Command
	match := engineCommand().FindStringSubmatch(c.Line + strings.Join(c.Argv, " "))
	if match == nil {
		return
	}
	hint := "set container to the name of the container or service, and keep only the inner command"
	if match[1] == "run" {
		hint = "set image, and network and volumes if necessary, and keep only the inner command"
	}
	b.Note(n.Pos, "command", "the time limit and cancel end only the engine's client, and the work in the container continues", hint)
}

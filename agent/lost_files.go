package agent

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/watch"
)

// Configuration management often deletes the files that it does not know, including the files that "cluster init" and
// "cluster join" have written. See also leaving.go.

// applyMarker is an empty file in the data directory that says that the node relies on its applied jobs. Without the
// marker, the operator may have stopped using apply long ago.
const applyMarker = "apply.in-use"

func markApplyInUse(cfg *config.Config, dataDir string) {
	if cfg.Apply != nil && dataDir != "" && !reliesOnApply(dataDir) {
		_ = os.WriteFile(filepath.Join(dataDir, applyMarker), nil, 0o600) // The next load tries again.
	}
}

func reliesOnApply(dataDir string) bool {
	_, err := os.Stat(filepath.Join(dataDir, applyMarker))
	return err == nil
}

// lostApplySection warns if the data directory has applied jobs that do not run because cfg has no apply section. An
// operator who stops using apply deliberately has switched to a lease backend, or has put the jobs into the host's files.
// The function adds the stored versions to seen, so that deleting them causes a reload.
func lostApplySection(cfg *config.Config, dataDir string, seen *watch.Stamps) config.Diagnostics {
	usesLease := cfg.Cluster != nil && cfg.Cluster.Gossip == nil
	if cfg.Apply != nil || usesLease {
		return nil
	}
	files, _ := apply.Stored(dataDir)
	if files == nil { // Restoring the section would not restore any job.
		return nil
	}
	configured := make(map[string]bool, len(cfg.Jobs))
	for _, job := range cfg.Jobs {
		configured[job.Name] = true
	}
	jobs, _ := files.Define(config.Sources{}) // they were valid when they were applied
	takenOver := slices.ContainsFunc(jobs, func(d config.Definition) bool { return configured[d.Job.Name] })
	if len(jobs) == 0 || takenOver {
		_ = os.Remove(filepath.Join(dataDir, applyMarker)) // The next load tries again.
		return nil
	}
	dir := apply.Dir(dataDir)
	seen.Add(dir)
	return config.Diagnostics{{
		Severity: config.Warning, File: dir, Key: "apply", Ignored: reliesOnApply(dataDir),
		Message: fmt.Sprintf("the jobs of the applied version %d, such as %q, do not run here, because the apply section is missing", files.Version, jobs[0].Job.Name),
		Hint:    "restore apply.yaml and signers; or, to stop using apply, copy the job files to this node or delete " + dir,
	}}
}

// filesToRestore names the generated files that a member without a cluster section lacks.
func filesToRestore(cfg *config.Config, dataDir string) string {
	if cfg.Apply == nil && apply.StoredCluster(dataDir) != "" {
		return "cluster.yaml, apply.yaml and signers"
	}
	return "cluster.yaml"
}

// withDeletedFiles adds the files of the configuration in effect that no longer exist to an error.
func withDeletedFiles(err error, current *config.Config) error {
	deleted := current.DeletedFiles()
	if len(deleted) == 0 {
		return err
	}
	return fmt.Errorf("%w (deleted since the last load: %s)", err, strings.Join(deleted, ", "))
}

package config

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/safefile"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// pathChecker warns of paths that exist, and that a start of the agent or of a job would refuse; see
// Sources.CheckPaths.
type pathChecker struct {
	*loader
	variables memo[variableFile, string]
	visited   map[*tree.Node]bool // by checkReportSecret, because many jobs share their defaults
}

// variableFile is the file of a variable, with the account that decides which links are followed.
type variableFile struct {
	path string
	as   *jobspec.RunAs
}

// checkPaths checks the paths of a configuration without errors. top has the top-level keys.
func (l *loader) checkPaths(top *tree.Node, jobs []rawJob) {
	c := pathChecker{loader: l, visited: map[*tree.Node]bool{}}
	c.checkAgent(top)
	for _, r := range jobs {
		if r.job.Enabled && !r.job.Excluded && !r.job.Approval {
			c.checkJob(r.job, merged(r.defaults, r.own, jobKeys))
		}
	}
}

// refused warns of an error, which may be nil. A missing or inaccessible path does not count, because the
// configuration may be meant for another machine or account.
func (c *pathChecker) refused(n *tree.Node, key, effect string, err error) {
	if n == nil || err == nil || errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return
	}
	c.Warn(n.Pos, key, effect+": "+err.Error(), "")
}

func (c *pathChecker) checkAgent(top *tree.Node) {
	const noStart = "the agent does not start"
	if dir := c.cfg.DataDir; dir != "" {
		if err := safefile.CheckDir(dir); !errors.Is(err, syscall.ENOTDIR) { // checkDataDir has that one
			c.refused(top.Get("dataDir"), "dataDir", noStart, err)
		}
	}
	if path := c.cfg.Logging.File; path != "" {
		section := top.Get("logging")
		_, err := os.Stat(path)
		c.refused(cmp.Or(section.Get("file"), section), "logging.file", noStart, cmp.Or(safefile.Check(path), err))
	}
	c.refused(top.Get("web").Get("listen"), "web.listen", "the API cannot listen", c.cfg.Web.CheckSocketDirs())
	for _, receivers := range []*tree.Node{top.Get("onProblem"), top.Get("heartbeat"), top.Get("cluster").Get("onTrouble")} {
		receivers.Each(c.checkReportSecret)
	}
}

// checkReportSecret warns if a value is the secret of a receiver, behind a link that root does not follow. It returns
// whether the values below it need the check.
func (c *pathChecker) checkReportSecret(n *tree.Node) bool {
	if n.Kind == tree.Scalar || c.visited[n] {
		return false
	}
	c.visited[n] = true
	if n.Str("fromFile") == "" {
		return true
	}
	if _, err := secretOf(n).ResolveForReport(); errors.Is(err, safefile.ErrForeignLink) {
		c.refused(n.Get("fromFile"), "fromFile", "the report cannot be sent", err)
	}
	return false
}

// CheckSocketDirs returns why the API would refuse the directory of a socket, or nil. w may be nil.
func (w *Web) CheckSocketDirs() error {
	if w == nil {
		return nil
	}
	for _, l := range w.Listen {
		if l.Scheme != "unix" {
			continue
		}
		if err := safefile.Check(filepath.Dir(l.Address)); err != nil {
			return err
		}
	}
	return nil
}

// checkJob checks one job. keys are its own and its defaults.
func (c *pathChecker) checkJob(j *jobspec.Job, keys *tree.Node) {
	c.InJob = j.Name
	defer func() { c.InJob = "" }()
	const noStart = "the job cannot start"

	for _, v := range j.Environment {
		if v.FromFile == "" {
			continue
		}
		_, err := c.variables.get(variableFile{v.FromFile, j.RunAs}, func(f variableFile) (string, error) { return j.ReadVariable(f.path) })
		c.refused(keys.Get("environment"), "environment", noStart+" without the variable "+diag.Quote(v.Key), err)
	}
	for _, e := range keys.Entries {
		if e.Key != "environment" {
			e.Value.Each(c.checkReportSecret)
		}
	}
	if j.InContainer() {
		return
	}
	if j.Crontab == nil { // like cron, the agent starts an entry without its home directory
		c.refused(keys.Get("workingDirectory"), "workingDirectory", noStart, c.checkDirectory(j.WorkingDirectory))
	}
	if j.Script != nil {
		c.refused(keys.Get("script"), "script", noStart, c.checkProgram(j.ScriptPrograms()[0]))
	} else if len(j.Command.Argv) > 0 {
		c.refused(keys.Get("command"), "command", noStart, c.checkProgram(j.Command.Argv[0]))
	} else {
		c.refused(keys.Get("shell"), "shell", noStart, c.checkProgram(j.Shell))
	}
}

func (c *pathChecker) checkDirectory(path string) error {
	info, err := c.disk.stat(path)
	if err == nil && !info.IsDir() {
		return errors.New(diag.Quote(path) + " is not a directory")
	}
	return err
}

// checkProgram skips a relative name, whose meaning depends on the agent's environment.
func (c *pathChecker) checkProgram(path string) error {
	if !filepath.IsAbs(path) || runtime.GOOS == "windows" {
		return nil
	}
	info, err := c.disk.stat(path)
	if err != nil {
		return err
	}
	if info.IsDir() || info.Mode()&0o111 == 0 {
		return errors.New(diag.Quote(path) + " is not an executable file")
	}
	return nil
}

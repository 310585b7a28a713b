package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"unicode/utf8"

	"golang.org/x/crypto/ssh"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
)

// applying is a run of the apply command.
type applying struct {
	*base.Command
	keys              keyring
	note, pinned      string
	history, approved bool
	dryRun            bool
	replaceProject    bool
	rollback          int64 // 0: not given
	signers, exportTo string

	status api.ApplyStatus
}

// ApplyCommand defines "yacron2 apply".
func ApplyCommand(c *base.Command) base.Action {
	c.Describe("Change the jobs of all nodes", "[options] DIR...", `
Shows the plan for the jobs in DIR and asks for confirmation. Then signs the
files with an SSH key and sends them to the connected agent. Each node checks
the signature and the jobs. Either all nodes switch to the new jobs, or none
does. The configuration of each node needs an apply section. Several directories
are read as if they had been copied into one.

  yacron2 apply -dry-run DIR       let the nodes check the jobs, change nothing
  yacron2 apply -history           list the last 20 versions
  yacron2 apply -rollback VERSION  apply the files of that version again
  yacron2 apply -export DIR        write the current files (scope admin)

Exit codes: 0 applied, nothing to change or the dry run passed, 1 not applied,
2 invalid usage.`)
	a := &applying{Command: c, keys: keyring{Env: &c.Env}}
	c.Flags.StringVar(&a.keys.file, "key", "", "Sign with the private SSH key in `FILE`. If FILE is a public key, the matching key in ssh-agent is used. "+
		"By default, the first key in ssh-agent that the node accepts is used.")
	c.Flags.StringVar(&a.note, "m", "", "`NOTE` for the history, at most 500 characters.")
	c.Flags.StringVar(&a.pinned, "cluster", "", "Sign only for the cluster with this `ID`, which -history shows.")
	c.Flags.AutoApprove(&a.approved, "Do not ask.")
	c.Flags.BoolVar(&a.dryRun, "dry-run", false, "Check that the nodes can load the jobs, without changing anything. The signature of a dry run cannot be used to apply the jobs.")
	c.Flags.BoolVar(&a.replaceProject, "replace-project", false, "Replace the applied jobs even if they belong to a different project.")
	c.Flags.BoolVar(&a.history, "history", false, "List the versions and the state of the nodes.")
	c.Flags.Func("rollback", "Apply the files of an earlier `VERSION` again, as a new version. The earlier version must have been signed with your key or a key in -signers.", func(text string) (err error) {
		if a.rollback, err = strconv.ParseInt(text, 10, 64); err != nil || a.rollback < 1 {
			return errors.New("must be the number of a version")
		}
		return nil
	})
	c.Flags.StringVar(&a.signers, "signers", "", "With -rollback: `FILE` with other public keys that you trust.")
	c.Flags.StringVar(&a.exportTo, "export", "", "Write the files of the current version to `DIR`, which must be new or empty.")
	c.FormatFlag()
	return func(ctx context.Context) (err error) {
		if err := a.checkUsage(); err != nil {
			return err
		}
		a.status, err = c.Client.ApplyStatus(ctx)
		switch {
		case err != nil:
			return err
		case !a.status.Enabled:
			return base.Failf("the agent has no apply section").WithHint("add apply: {signers: FILE} to the configuration of each node")
		case a.pinned != "" && a.pinned != a.status.Cluster:
			return base.Failf("the agent is in the cluster %q, not in %q", a.status.Cluster, a.pinned)
		case a.history:
			return c.Show(a.status, nil, func() { printVersions(c.Env, a.status) })
		case a.exportTo != "":
			return a.export(ctx)
		}
		defer a.keys.close()
		return a.apply(ctx)
	}
}

// checkUsage checks that the options fit together.
func (a *applying) checkUsage() error {
	modes := min(len(a.Args), 1)
	for _, given := range []bool{a.history, a.rollback != 0, a.Flags.Given("export")} {
		if given {
			modes++
		}
	}
	switch signs := len(a.Args) > 0 || a.rollback != 0; {
	case modes != 1 || !signs && a.exportTo == "" && !a.history:
		return base.Usagef("exactly one of a directory, -history, -rollback and -export is required")
	case !signs && (a.dryRun || a.replaceProject):
		return base.Usagef("-dry-run and -replace-project require a directory or -rollback")
	case a.signers != "" && a.rollback == 0:
		return base.Usagef("-signers requires -rollback")
	case utf8.RuneCountInString(a.note) > bundle.MaxNote:
		return base.Usagef("-m: the note is longer than %d characters", bundle.MaxNote)
	case signs && a.Format == base.FormatJSON && a.asks():
		return base.Usagef("-format=json requires -auto-approve")
	}
	return nil
}

// asks reports whether the user must confirm the signature.
func (a *applying) asks() bool { return !a.approved && !a.dryRun }

// proposal is what is about to be signed.
type proposal struct {
	content string // the hash of the archive
	archive []byte // nil: the nodes have it
	plan    *Plan  // nil: not known

	warnings config.Diagnostics // of the files; they have been printed
}

// applied is the JSON output of apply. If there was nothing to change, Applied is false and Version the current one.
type applied struct {
	api.ApplyResult
	Plan *Plan `json:"plan,omitempty"`
}

// apply shows the plan, asks, signs and sends.
func (a *applying) apply(ctx context.Context) error {
	key, err := a.keys.signer(a.status.Signers)
	if err != nil {
		return err
	}
	p, err := a.propose(ctx, key.PublicKey())
	if err != nil {
		return err
	}
	warnOutdated(a.Env, a.status.Version, a.status.Nodes)
	if !a.dryRun && a.isCurrent(p.content) {
		return a.Show(applied{api.ApplyResult{Version: a.status.Version, Nodes: a.status.Nodes}, p.plan}, nil, func() {
			a.Printf("No changes: version %d already has these files.\n", a.status.Version)
		})
	}
	next := bundle.Statement{Cluster: a.status.Cluster, Version: a.status.Version + 1, Previous: a.status.Hash, Content: p.content, Note: a.note, DryRun: a.dryRun}
	switch {
	case a.Format == base.FormatJSON || p.plan == nil:
	case p.plan.isEmpty():
		a.Printf("No job changes were found in the settings that could be compared.%s\n", render.If(!a.dryRun, " The files are signed as a new version."))
	default:
		printPlan(a.Env, *p.plan)
	}
	if a.asks() && !a.IsApproved(fmt.Sprintf("Apply this as version %d of the cluster %s?", next.Version, next.Cluster), "apply") {
		return base.Failf("cancelled: nothing has changed")
	}
	signed, err := bundle.Sign(next, key, a.Now())
	if err != nil {
		return err
	}
	signed.Content = p.archive
	signed.ReplaceProject = a.replaceProject
	if a.dryRun {
		return a.sendDryRun(ctx, signed, p)
	}
	result, err := a.Client.Apply(ctx, signed)
	switch _, lost := errors.AsType[*api.UnreachableError](err); {
	case api.StatusOf(err) == http.StatusConflict:
		return a.Explain(err).WithHint("merge the other change into your files, then plan again")
	case lost:
		return base.Failf("%v", err).WithHint("either all nodes will switch to version %d or none will: to find out, run yacron2 apply -history on another node", next.Version)
	}
	return cmp.Or(a.Show(applied{result, p.plan}, err, func() { printApplied(a.Env, result, p.warnings) }), base.FailedIf(!result.Applied))
}

// propose reads the directories, or the version of -rollback.
func (a *applying) propose(ctx context.Context, own ssh.PublicKey) (p proposal, err error) {
	current, err := a.Client.Definitions(ctx)
	if err != nil {
		return p, err
	}
	var jobs []config.Definition
	var files *config.Bundle
	var diags config.Diagnostics
	var alerts config.AlertSections
	sources := sourcesFor(&current)
	sources.Alerts = &alerts
	if a.rollback != 0 {
		if p.content, files, err = a.earlier(ctx, own); err != nil || files == nil {
			return p, err
		}
		jobs, diags = files.Define(sources)
		err = diagnosed(a.Env, diags)
	} else {
		if files, jobs, diags, err = pack(a.Command, sources); err == nil {
			p.archive, err = bundle.Pack(files.Files)
			p.content = bundle.Hash(p.archive)
		}
	}
	if err == nil && !a.replaceProject {
		err = config.CheckProject(current.Project, files)
	}
	if err == nil {
		err = checkOlderMembers(ctx, a.Client, &current, files)
	}
	if err != nil {
		return p, err
	}
	plan, err := makePlan(ctx, a.Command, &current, jobs, alerts)
	p.plan, p.warnings = &plan, diags.Warnings()
	return p, err
}

// isCurrent reports whether the current version already has the given content and does not need to be signed again.
func (a *applying) isCurrent(content string) bool {
	if len(a.status.Versions) == 0 || slices.ContainsFunc(a.status.Nodes, func(n api.ApplyNode) bool { return n.Error != "" && !n.Confined }) {
		return false
	}
	s, err := bundle.Parse(a.status.Versions[0].Bundle)
	return err == nil && s.Hash == a.status.Hash && s.Content == content && s.Cluster == a.status.Cluster && slices.Contains(a.status.Signers, s.Fingerprint())
}

func applyNodeNames(nodes []api.ApplyNode) []string {
	return lists.Map(nodes, func(n api.ApplyNode) string { return n.Node })
}

func printApplied(e base.Env, r api.ApplyResult, shown config.Diagnostics) {
	printFindings(e, r, shown)
	var switched []string
	for _, n := range r.Nodes {
		if !n.Behind {
			switched = append(switched, n.Node)
		}
	}
	if !r.Applied {
		e.Errorf("version %d was rejected: nothing has changed on any node", r.Version)
		return
	}
	e.Printf("Applied version %d%s.\n", r.Version, render.Prefixed(" on ", render.Plain(render.Names(switched, render.ManyMembers))))
	warnOutdated(e, r.Version, r.Nodes)
}

func warnOutdated(e base.Env, version int64, nodes []api.ApplyNode) {
	for _, text := range behindInShort(version, nodes) {
		e.Warnf("%s", text)
	}
}

// behindInShort is like behind, but has a single text for many nodes that are behind for the same reason.
func behindInShort(version int64, nodes []api.ApplyNode) (list []string) {
	type reason struct {
		unreachable bool
		text        string
	}
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n api.ApplyNode) bool { return !n.Behind || version == 0 })
	reasonOf := func(n api.ApplyNode) reason {
		return reason{n.Unreachable, render.If(!n.Unreachable, withoutName(n.Error, n.Node))}
	}
	for _, same := range lists.Group(nodes, reasonOf) {
		switch names := render.NodeList(applyNodeNames(same)); {
		case len(same) <= render.FewHosts:
			list = append(list, view.Behind(version, same)...)
		case same[0].Unreachable:
			list = append(list, fmt.Sprintf("%s have not answered and may be behind: they fetch version %d as soon as they can", names, version))
		default:
			list = append(list, fmt.Sprintf("%s are behind: they do not run version %d yet%s", names, version, render.Prefixed(": ", same[0].Error)))
		}
	}
	return list
}

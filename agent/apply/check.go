package apply

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/retry"
)

const (
	// checkLimit is how long the check on all nodes may take, unless a node is still downloading the archive.
	checkLimit = 25 * time.Second
	// clockTolerance is how far the signer's clock may be ahead.
	clockTolerance = 5 * time.Minute

	maxChecks   = 8    // concurrent checks on one node
	maxProblems = 20   // problems of each severity in a Reply
	maxSums     = 1000 // jobs in a Reply
)

// checks holds the checks that other nodes have asked for. A check can take longer than the timeout of a request, so it
// runs in the background.
type checks struct {
	mu      sync.Mutex
	running map[string]*check // by the hash of the version
	trial   sync.Mutex        // held during a trial load, which takes much memory
}

type check struct {
	done    chan struct{}
	reply   Reply
	fetched atomic.Pointer[time.Time] // when the download ended; nil until then
}

// expired reports whether nobody waits for the result any more.
func (c *check) expired() bool {
	fetched := c.fetched.Load()
	return fetched != nil && time.Since(*fetched) > checkLimit
}

// admit verifies the signature, the cluster and the deadline of a new version. It does not need the version's files.
func (n *Node) admit(b api.Bundle) (version, error) {
	s, err := bundle.ParseForCheck(b)
	if err != nil {
		return version{}, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	v, err := n.trust(s)
	if err != nil {
		return v, err
	}
	return v, checkDeadline(s)
}

// checkDeadline returns an error if the signature of a version has expired or is dated in the future.
func checkDeadline(s *bundle.Signed) error {
	switch now := time.Now().UTC(); {
	case now.After(s.Deadline):
		return fmt.Errorf("%w: its signature expired at %s, and this node's clock shows %s", ErrInvalid, s.Deadline.Format(time.RFC3339), now.Format(time.RFC3339))
	case s.Time.Sub(now) > clockTolerance:
		return fmt.Errorf("%w: it was signed at %s, and this node's clock shows only %s: check the clocks", ErrInvalid, s.Time.Format(time.RFC3339), now.Format(time.RFC3339))
	}
	return nil
}

// awaitCheck begins the check of a version unless it is under way, and waits for it until ctx ends.
func (n *Node) awaitCheck(ctx context.Context, b api.Bundle, from string) Reply {
	v, err := n.admit(b)
	if err == nil {
		err = n.checkFollowsCurrent(v.Signed)
	}
	if err != nil {
		return Reply{Error: err.Error()}
	}
	all := &n.checks
	all.mu.Lock()
	maps.DeleteFunc(all.running, func(_ string, c *check) bool { return c.expired() })
	c := all.running[v.Hash]
	if c == nil && len(all.running) < maxChecks {
		c = &check{done: make(chan struct{})}
		all.running[v.Hash] = c
		n.spawn(func() {
			defer close(c.done)
			archive, err := n.archiveToCheck(v, from)
			c.fetched.Store(new(time.Now()))
			if err != nil {
				c.reply.Error = err.Error()
				return
			}
			c.reply = n.check(v, archive, from)
		})
	}
	all.mu.Unlock()
	if c == nil {
		return Reply{Pending: true}
	}
	select {
	case <-ctx.Done():
		return Reply{Pending: true, Fetching: c.fetched.Load() == nil}
	case <-c.done:
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	delete(all.running, v.Hash)
	return c.reply
}

// check loads a trusted version on trial. Unless it is a dry run, it also prepares for the commit.
func (n *Node) check(v version, archive []byte, from string) Reply {
	n.checks.trial.Lock()
	defer n.checks.trial.Unlock()
	files, err := v.Unpack(archive)
	if err != nil {
		return Reply{Error: err.Error()}
	}
	cfg, diags := n.cfg.Try(files)
	r := Reply{Errors: problems(diags.Errors(), ""), Warnings: problems(diags.Warnings(), files.Name)}
	if diags.HasErrors() {
		r.Error = "the configuration would not be valid"
		r.AlreadyInvalid = n.cfg.Current().Role.Worker && !n.currentPassesTrial()
		if from != "" {
			r.Errors = withoutHostSource(r.Errors, v.Signed)
		}
		return r
	}
	r.JobSetID, r.PortableID = cfg.JobSetID, cfg.PortableID
	if len(cfg.Jobs) <= maxSums && !cfg.Role.Worker { // Only the jobs of voters are compared.
		r.Sums = config.Sums(cfg.Jobs)
	}
	if !v.DryRun {
		n.window.open(time.Now(), n.cfg.Current().JobSet(), cfg.JobSet())
		n.spawn(func() { n.resolveUncommitted(v) })
	}
	return r
}

// archiveToCheck returns the archive of a version, from local storage or from the node named by from. Unless
// the version is a dry run, it also stores the version.
func (n *Node) archiveToCheck(v version, from string) ([]byte, error) {
	ctx, cancel := context.WithDeadline(n.ctx, v.Deadline)
	defer cancel()
	if !v.DryRun {
		return n.store(ctx, v, []string{from})
	}
	if archive, ok := n.dryRuns.archive(v.Hash); ok {
		return archive, nil
	}
	return n.download(ctx, from, v.Signed)
}

// currentPassesTrial reports whether the host's files are valid with the current version.
func (n *Node) currentPassesTrial() bool {
	files, err := n.Files()
	if err != nil {
		return false
	}
	_, diags := n.cfg.Try(files)
	return !diags.HasErrors()
}

// resolveUncommitted writes the head again if no commit has followed a check. The node that committed may have crashed
// with the only copy of the new head, and that copy must not take effect hours later.
func (n *Node) resolveUncommitted(v version) {
	select {
	case <-n.ctx.Done():
		return
	case <-time.After(checkLimit + commitLimit):
	}
	isCommitted := func() bool { return n.state().Agreed.Version >= v.Version }
	if n.cfg.NoVote() {
		if !isCommitted() {
			n.doubt.raise() // This node can only ask a voter, and a whole fleet must not do so at the pace of retry.Until.
		}
		return
	}
	ctx, cancel := context.WithDeadline(n.ctx, v.Deadline)
	defer cancel()
	retry.Until(ctx, func() bool {
		if isCommitted() {
			return true
		}
		_, err := n.updateHead(ctx, nil)
		return err == nil
	})
}

// problems converts up to maxProblems diagnostics to API types. It includes only the files whose names start with
// prefix.
func problems(diags config.Diagnostics, prefix string) (list []api.Problem) {
	for _, d := range diags {
		if strings.HasPrefix(d.File, prefix) && len(list) < maxProblems {
			list = append(list, api.Problem{File: d.File, Line: d.Line, Column: d.Column, Job: d.Job, Key: d.Key, Message: d.Message, Hint: d.Hint, Source: d.Source})
		}
	}
	return list
}

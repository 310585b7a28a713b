package cluster

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/shell"
)

// JoinCommand defines "yacron2 cluster join".
func JoinCommand(c *base.Command) base.Action {
	c.Describe("Join a cluster with a token", "[options] TOKEN", `
Joins a cluster with a token from "yacron2 cluster invite". Pass - instead of
the token to read it from standard input, so other accounts cannot see it.

The command first checks that the members can connect to this node, that the
clocks agree and that the versions are compatible. Only then does it create a
key in dataDir and write a cluster section into the configuration directory. If
the command is interrupted, run it again.

The node gets its vote once its agent runs with the jobs of the cluster. The
second node of a cluster also waits for a third. A worker gets no vote. A confined
worker needs no address, because other nodes never connect to it.

If this node has joined before, the command asks the voters whether it is still
a member, and joins again if it was removed.`)
	s := nodeSetupFlags(c)
	return func(ctx context.Context) error {
		token, err := readToken(c)
		if err != nil {
			return err
		}
		if token.Confined && (s.advertise != "" || s.listen != "") {
			return base.Usagef("the token is for a confined worker, which does not accept connections: omit -advertise and -listen")
		}
		s.confined = token.Confined
		s.applies = token.Signers != ""
		s.applyID = token.Cluster
		nameGiven := s.name != ""
		if err := s.prepare(c); err != nil {
			return err
		}
		if token.Reusable && !nameGiven {
			if err := s.checkCopiedName(c, token); err != nil {
				return err
			}
		}
		if done, err := s.checkMembership(ctx, c, token); done || err != nil {
			return err
		}
		if err := s.checkToken(token); err != nil {
			return err
		}
		port, err := s.bind()
		if err != nil {
			return err
		}
		applicant := roster.Applicant{Token: token, Name: s.name, Address: s.advertise, Port: port, Earlier: s.identity, Save: s.save, Now: c.Now}
		admitted, err := applicant.Join(ctx)
		if err != nil {
			return err
		}
		c.Printf("Joined the cluster. Its members: %s.\n", render.Plain(admitted.Roster.String()))
		if len(admitted.Unchecked) > 0 && !s.confined {
			c.Warnf("could not check that these members can connect to this node: %s", strings.Join(admitted.Unchecked, ", "))
		}
		s.signers = admitted.Signers
		if err := s.finish(c, admitted.Distribution); err != nil {
			return err
		}
		s.printRole(ctx, c, admitted)
		c.Printf("\nCheck the result with yacron2 members.\n")
		return nil
	}
}

// checkMembership reports whether the node is a member that need not join. It asks the voters, because a node that was
// down does not know of its removal.
func (s *nodeSetup) checkMembership(ctx context.Context, c *base.Command, token *roster.Token) (done bool, err error) {
	id := s.identity
	if !id.IsMember() {
		return false, nil
	}
	standing := id.AskVoters(ctx, nil)
	recognition := roster.KeyRemoved
	if !standing.Removed {
		recognition = token.Recognizes(ctx, id)
	}
	if recognition == roster.KeyRemoved {
		id.Removed = true // so that it joins with a new key
		return false, nil
	}

	configured := s.cfg.Cluster != nil
	unconfirmed := len(standing.Running) == 0
	sharedVoter := token.SharedVoter(id.Roster)
	switch {
	case recognition == roster.OtherCluster && unconfirmed && !id.IsOnlyVoter():
		return false, s.lostCluster()
	case recognition == roster.OtherCluster && sharedVoter != "":
		return false, secondCluster(sharedVoter)
	case configured && unconfirmed && token.FindVoters(ctx, id):
		c.Printf("This node is still a member, and has updated its list of voters: %s.\n", render.Plain(id.Roster.String()))
		return true, s.save(id)
	case configured && s.ifNeeded:
		if recognition == roster.OtherCluster {
			c.Warnf("the token is for a different cluster, which this node has not joined")
		} else if unconfirmed {
			c.Warnf("no other voter has confirmed that this node is still a member")
		}
		c.Printf(nothingNeeded)
		return true, nil
	case !token.Resumes(id), id.Name != s.name:
		return false, s.alreadyMember()
	case configured:
		c.Printf("This node has already joined with this token.\n")
		return true, nil
	}
	return false, nil // An earlier join was interrupted.
}

// lostCluster is the error for a member whose voters are gone, and whose token is for a different cluster. The node
// does not move by itself, because its own cluster may only be down.
func (s *nodeSetup) lostCluster() error {
	return base.Failf("the token is for a different cluster, and no voter of this node's own cluster answers (members: %s)", s.identity.Roster).
		WithHint("if the cluster was rebuilt, stop the agent, move the dataDir %s aside, %sand run this command again",
			s.dataDir, render.If(s.cfg.Apply != nil, "remove the apply section from the configuration, "))
}

// secondCluster is the error for a token from a different cluster that has the name or the address of a voter.
func secondCluster(voter string) error {
	return base.Failf("the token is for a different cluster that uses the name or the address of the voter %s: both clusters may be running the same jobs", voter).
		WithHint("%s", health.SecondClusterRepair(voter))
}

// checkCopiedName looks for a nodeName that came with a machine image. With a reusable token, the host would replace
// the member from which the image was made. A renamed host and a deliberate nodeName look similar, so only the clearest
// case is an error: "cluster join" wrote the name, the key is gone, and the token admits the host's own name.
func (s *nodeSetup) checkCopiedName(c *base.Command, token *roster.Token) error {
	host, _ := os.Hostname() // Without a host name, there is nothing to compare.
	if host == "" || host == s.name {
		return nil
	}
	difference := fmt.Sprintf("cluster.nodeName is %s, but the host name is %s", s.name, host)
	keep := "to keep the name, add -name " + shell.Join(s.name)
	switch file := s.generatedFile(); {
	case s.identity == nil && token.Fits(host) && file != "":
		return base.Failf("%s, so this host would take over the name of another member", difference).
			WithHint("if this host was made from an image, delete %s and run this command again; %s", file, keep)
	case token.Fits(host) || !s.identity.IsMember():
		c.Warnf("%s: if this host is a copy of %s, stop its agent, empty its dataDir, remove the cluster section and join again; %s",
			difference, s.name, keep)
	}
	return nil
}

// generatedFile returns the file with the cluster section if it is exactly as "cluster join" writes it, or else "".
func (s *nodeSetup) generatedFile() string {
	for _, path := range s.cfg.Files {
		text, err := readfile.Regular(path, 4<<10)
		if err == nil && (string(text) == s.text("") || string(text) == s.text(api.Spread)) {
			return path
		}
	}
	return ""
}

// checkToken returns why a token does not fit this node.
func (s *nodeSetup) checkToken(token *roster.Token) error {
	switch hasSection := s.cfg.Cluster != nil; {
	case !token.Fits(s.name) && token.Reusable:
		return base.Failf("the token is for host names that match %s, but this node is named %s", token.Name, s.name).
			WithHint("if this is the right machine, use -name")
	case !token.Fits(s.name):
		return base.Failf("the token is for the node %s, but this node is named %s", token.Name, s.name).
			WithHint("if this is the right machine, use -name %s", shell.Join(token.Name))
	case token.Member != "" && !token.Resumes(s.identity):
		return base.Failf("the cluster already has a member named %s, but this host does not have that member's key", s.name).
			WithHint("%s", s.howToRejoin())
	case hasSection && token.Confined && !s.cfg.Confined:
		return base.Failf("the token is for a confined worker, but the cluster section sets advertise").
			WithHint("replace advertise and listen with confined: true, and join again")
	case hasSection && !token.Confined && s.cfg.Confined:
		return base.Failf("the cluster section sets confined: true, but the token is not for a confined worker").
			WithHint("invite this node with -confined, or replace confined with advertise: HOST:PORT")
	}
	return agent.CheckApplyCluster(s.cfg, s.dataDir, token.Cluster)
}

// printRole says which jobs a new member gets, and what it still lacks.
func (s *nodeSetup) printRole(ctx context.Context, c *base.Command, admitted *roster.Admission) {
	differs := !admitted.JobSet.Matches(s.cfg.JobSet())
	workerAgrees := !differs || s.applies || !s.cfg.HasSharedJobs()
	switch {
	case admitted.IsConfined() && workerAgrees:
		c.Printf("This node is a confined worker. It runs a Leader or PreferLeader job only if the job's nodes setting lists one of the worker's tags.\n")
	case admitted.IsConfined():
		c.Printf("This confined worker will not run Leader or PreferLeader jobs until it has the jobs of the cluster. To see the differences, run yacron2 members on a voter.\n")
	case admitted.IsWorker() && workerAgrees:
		c.Printf("This node is a worker. It runs a Leader or PreferLeader job only if the job's nodes setting selects it.\n")
	case admitted.IsWorker():
		c.Printf("This worker will not run Leader or PreferLeader jobs until it has the jobs of the cluster.\n")
		view.PrintDifferences(c.Env, []api.Differences{agent.CompareJobs(ctx, admitted, s.cfg)})
	case differs && s.applies:
		c.Printf("The agent fetches the applied jobs, and becomes a voter once it has all jobs of the cluster.\n")
	case differs:
		c.Printf("This node will not vote or run Leader or PreferLeader jobs until it has the jobs of the cluster.\n")
		view.PrintDifferences(c.Env, []api.Differences{agent.CompareJobs(ctx, admitted, s.cfg)})
	case len(admitted.Roster.Members) == 2:
		c.Printf("This node waits without a vote until a third node has joined. Until then, it acts as a worker.\n")
	}
}

// readToken returns the token of the command's argument.
func readToken(c *base.Command) (*roster.Token, error) {
	if len(c.Args) == 0 {
		return nil, base.Usagef("a token is required").WithHint("run yacron2 cluster invite NAME on a member")
	}
	if c.Args[0] != "-" {
		return roster.ParseToken(c.Args[0])
	}
	in := bufio.NewReader(io.LimitReader(c.Stdin, roster.MaxToken))
	line, _ := in.ReadString('\n') // ParseToken notices what is missing
	if token, err := roster.ParseToken(line); err == nil || base.IsTerminal(c.Stdin) {
		return token, err // the input may stay open
	}
	rest, _ := io.ReadAll(in)
	return roster.ParseToken(line + string(rest))
}

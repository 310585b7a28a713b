package command

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"os"
	"strings"

	"github.com/yacron2/yacron2/agent/ownertoken"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/sshrelay"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/version"
)

// The environment variables behind the options that name an agent.
const (
	envAddress   = "YACRON2_HTTP_ADDR"
	envToken     = "YACRON2_HTTP_TOKEN" //nolint:gosec // the name of a variable
	envTokenFile = envToken + "_FILE"   // for container secrets
	envCAFile    = "YACRON2_HTTP_CA_FILE"
)

// packageSocket is where the agent of the Debian package serves its API.
const packageSocket = "/run/yacron2/api.sock"

// connectionFlags names the options that clientFlags adds; help lists them apart.
var connectionFlags = []string{"address", "token", "ca-file"}

// connection holds the options that name an agent, and the client for it.
type connection struct {
	address  string
	token    string
	hasToken bool // -token is set, perhaps to ""
	caFile   string
	client   *api.Client      // nil before connect
	relay    *sshrelay.Client // nil unless the address begins with ssh://
	local    localAgents      // empty if the user has named the address
}

// clientFlags adds the options that say where the agent is.
func (c *command) clientFlags() {
	c.flags.StringVar(&c.address, "address", c.Getenv(envAddress), "`URL` of the agent: http://HOST:PORT, https://HOST:PORT, unix:///PATH or ssh://[USER@]HOST. Otherwise "+
		envAddress+" is used, then this account's private socket, then "+packageSocket+", then "+api.DefaultAddress+".")
	c.flags.Func("token", "Bearer `TOKEN` of the agent's API. Other accounts can see command lines, so prefer "+envToken+".", func(token string) error {
		c.token, c.hasToken = token, true
		return nil
	})
	c.flags.StringVar(&c.caFile, "ca-file", c.Getenv(envCAFile), "PEM `FILE` of the CAs to trust for https, instead of the system roots. Otherwise "+
		envCAFile+" is used.")
}

// connect creates the client for the agent that the options name. The caller must call disconnect.
func (c *command) connect(ctx context.Context) (err error) {
	if !c.hasToken {
		c.token = c.Getenv(envToken)
		if file := c.Getenv(envTokenFile); c.token == "" && file != "" {
			text, err := readfile.Any(file, readfile.MaxCredential)
			if err != nil {
				return usagef("%s: %v", envTokenFile, err)
			}
			c.token = readfile.Value(text)
		}
	}
	var client *api.Client
	if strings.HasPrefix(c.address, sshrelay.Scheme) {
		client, err = c.connectOverSSH(ctx)
	} else {
		client, err = c.connectDirectly()
	}
	if err != nil {
		return err
	}
	c.client = client.WithVersionCheck(checkAgentVersion)
	return nil
}

func (c *command) connectDirectly() (_ *api.Client, err error) {
	if c.address == "" {
		c.local = c.findLocalAgent()
	}
	address, token := cmp.Or(c.address, c.local.address), c.token
	if token == "" && !c.hasToken {
		token = ownerToken(address)
	}
	var caPEM []byte
	if c.caFile != "" {
		if caPEM, err = readPEM(c.caFile); err != nil {
			return nil, fmt.Errorf("CA file: %w", err)
		}
	}
	client, err := api.NewClient(api.ClientConfig{
		Address: address, Token: token, CAFile: c.caFile, CAPEM: string(caPEM),
		UserAgent: userAgent(),
	})
	if err != nil {
		return nil, err
	}
	if token != "" && c.local.address == c.tcpAddress() {
		client = client.WithConnectionCheck(checkDefaultListener)
	}
	return client, nil
}

func userAgent() string { return api.CommandLine + version.Version }

func (c *command) disconnect() {
	c.client.Close()
	if c.relay != nil {
		c.relay.Close()
	}
}

// checkAgentVersion refuses an agent whose answers this program may misread.
func checkAgentVersion(agent string) error {
	if version.Supports(agent) {
		return nil
	}
	return failf("the agent has version %s, but this command has version %s and works only with agents from %s up to that version", agent, version.Version, version.Oldest).
		withHint("use the yacron2 program of the agent's version, such as the one on its host")
}

// ownerToken returns the token that an agent has left beside its socket, or "" if this account cannot read one.
func ownerToken(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "unix" {
		return ""
	}
	return ownertoken.Read(u.Path)
}

// fetchJobs lists the agent's jobs, for commands that have no client.
func (c *command) fetchJobs(ctx context.Context, q api.JobQuery) ([]api.Job, error) {
	if err := c.connect(ctx); err != nil {
		return nil, err
	}
	defer c.disconnect()
	return c.client.QueryJobs(ctx, q)
}

// clusterFlag adds the -cluster option, with which a query can be limited to the connected node.
func (c *command) clusterFlag() {
	c.flags.toggle("cluster", "Include all nodes of the cluster. This is the default; use -cluster=false for the connected node only.",
		func(on bool) { c.nodeOnly = !on })
}

// scopedClient returns the client for the nodes that -cluster selects.
func (c *command) scopedClient() *api.Client {
	if c.nodeOnly {
		return c.client
	}
	return c.client.AllNodes()
}

// readPEM returns the text of a file with certificates or a key. It has no time limit, because the file may be a pipe
// from a program that asks for a passphrase.
func readPEM(file string) ([]byte, error) {
	data, err := os.ReadFile(file)
	return readfile.UTF8(data), err
}

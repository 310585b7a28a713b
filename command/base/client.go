package base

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
	EnvAddress   = "YACRON2_HTTP_ADDR"
	EnvToken     = "YACRON2_HTTP_TOKEN" //nolint:gosec // the name of a variable
	EnvTokenFile = EnvToken + "_FILE"   // for container secrets
	EnvCAFile    = "YACRON2_HTTP_CA_FILE"
)

// PackageSocket is where the agent of the Debian package serves its API.
const PackageSocket = "/run/yacron2/api.sock"

// connectionFlags names the options that ClientFlags adds; help lists them apart.
var connectionFlags = []string{"address", "token", "ca-file"}

// connection holds the options that name an agent, and the client for it.
type connection struct {
	Address  string
	Token    string
	HasToken bool // -token is set, perhaps to ""
	caFile   string
	Client   *api.Client      // nil before Connect
	relay    *sshrelay.Client // nil unless the address begins with ssh://
	local    localAgents      // empty if the user has named the address
}

// ClientFlags adds the options that say where the agent is.
func (c *Command) ClientFlags() {
	c.Flags.StringVar(&c.Address, "address", c.Getenv(EnvAddress), "`URL` of the agent: http://HOST:PORT, https://HOST:PORT, unix:///PATH or ssh://[USER@]HOST. Otherwise "+
		EnvAddress+" is used, then this account's private socket, then "+PackageSocket+", then "+api.DefaultAddress+".")
	c.Flags.Func("token", "Bearer `TOKEN` of the agent's API. Other accounts can see command lines, so prefer "+EnvToken+".", func(token string) error {
		c.Token, c.HasToken = token, true
		return nil
	})
	c.Flags.StringVar(&c.caFile, "ca-file", c.Getenv(EnvCAFile), "PEM `FILE` of the CAs to trust for https, instead of the system roots. Otherwise "+
		EnvCAFile+" is used.")
}

// Connect creates the client for the agent that the options name. The caller must call Disconnect.
func (c *Command) Connect(ctx context.Context) (err error) {
	c.adviseAddress()
	if !c.HasToken {
		c.Token = c.Getenv(EnvToken)
		if file := c.Getenv(EnvTokenFile); c.Token == "" && file != "" {
			text, err := readfile.Any(file, readfile.MaxCredential)
			if err != nil {
				return Usagef("%s: %v", EnvTokenFile, err)
			}
			c.Token = readfile.Value(text)
		}
	}
	var client *api.Client
	if strings.HasPrefix(c.Address, sshrelay.Scheme) {
		client, err = c.connectOverSSH(ctx)
	} else {
		client, err = c.connectDirectly()
	}
	if err != nil {
		return err
	}
	c.Client = client.WithVersionCheck(checkAgentVersion)
	return nil
}

func (c *Command) connectDirectly() (_ *api.Client, err error) {
	if c.Address == "" {
		c.local = c.findLocalAgent()
	}
	address, token := cmp.Or(c.Address, c.local.address), c.Token
	if token == "" && !c.HasToken {
		token = OwnerToken(address)
	}
	var caPEM []byte
	if c.caFile != "" {
		if caPEM, err = ReadPEM(c.caFile); err != nil {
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

// Disconnect closes what Connect has opened.
func (c *Command) Disconnect() {
	c.Client.Close()
	if c.relay != nil {
		c.relay.Close()
	}
}

// checkAgentVersion refuses an agent whose answers this program may misread.
func checkAgentVersion(agent string) error {
	if version.Supports(agent) {
		return nil
	}
	return Failf("the agent has version %s, but this command has version %s and works only with agents from %s up to that version", agent, version.Version, version.Oldest).
		WithHint("use the yacron2 program of the agent's version, such as the one on its host")
}

// OwnerToken returns the token that an agent has left beside its socket, or "" if this account cannot read one.
func OwnerToken(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "unix" {
		return ""
	}
	return ownertoken.Read(u.Path)
}

// FetchJobs lists the agent's jobs, for commands that have no client.
func (c *Command) FetchJobs(ctx context.Context, q api.JobQuery) ([]api.Job, error) {
	if err := c.Connect(ctx); err != nil {
		return nil, err
	}
	defer c.Disconnect()
	return c.Client.QueryJobs(ctx, q)
}

// ClusterFlag adds the -cluster option, with which a query can be limited to the connected node.
func (c *Command) ClusterFlag() {
	c.Flags.Toggle("cluster", "Include all nodes of the cluster. This is the default; use -cluster=false for the connected node only.",
		func(on bool) { c.NodeOnly = !on })
}

// ScopedClient returns the client for the nodes that -cluster selects.
func (c *Command) ScopedClient() *api.Client {
	if c.NodeOnly {
		return c.Client
	}
	return c.Client.AllNodes()
}

// ReadPEM returns the text of a file with certificates or a key. It has no time limit, because the file may be a pipe
// from a program that asks for a passphrase.
func ReadPEM(file string) ([]byte, error) {
	data, err := os.ReadFile(file)
	return readfile.UTF8(data), err
}

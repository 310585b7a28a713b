package command

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"net"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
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

// The values of -format.
const (
	formatTable = "table"
	formatJSON  = "json"
)

// Meta holds what commands share: the environment, common options and the API client.
type Meta struct {
	Env
	name     string // as typed after the program's name
	address  string
	token    string
	hasToken bool // -token is set, perhaps to ""
	caFile   string
	format   string
	cluster  *bool       // -cluster; nil: not given
	args     []string    // positional arguments
	client   *api.Client // of the agent to ask; nil for commands that ask none
}

func (m *Meta) meta() *Meta { return m }

func (m *Meta) flags(*flag.FlagSet) {}

// clientFlags adds the options that say where the agent is.
func (m *Meta) clientFlags(fs *flag.FlagSet) {
	fs.StringVar(&m.address, "address", m.Getenv(envAddress), "`URL` of the agent: http://HOST:PORT, https://HOST:PORT or unix:///PATH. Otherwise "+
		envAddress+" is used, then "+packageSocket+" if it exists, then "+api.DefaultAddress+".")
	fs.Func("token", "Bearer `TOKEN` of the agent's API. Other accounts can see command lines, so prefer "+envToken+".", func(token string) error {
		m.token, m.hasToken = token, true
		return nil
	})
	fs.StringVar(&m.caFile, "ca-file", m.Getenv(envCAFile), "PEM `FILE` of the CAs to trust for https, instead of the system roots. Otherwise "+
		envCAFile+" is used.")
}

// formatFlag adds the choice between a table and JSON.
func (m *Meta) formatFlag(fs *flag.FlagSet) {
	fs.StringVar(&m.format, "format", formatTable, "`FORMAT` of the output: table or json.")
}

// parse reads the command's arguments and allows at most maxArgs of them beside the
// options.
func (m *Meta) parse(fs *flag.FlagSet, args []string, maxArgs int) error {
	for {
		if err := fs.Parse(args); err != nil {
			return usagef("%s", flagError(err, fs))
		}
		if fs.NArg() == 0 {
			break
		}
		// Package flag stops at the first argument, but options may follow it. Behind
		// -- there are none.
		read := len(args) - fs.NArg()
		if read > 0 && args[read-1] == "--" {
			m.args = append(m.args, fs.Args()...)
			break
		}
		m.args = append(m.args, fs.Arg(0))
		args = fs.Args()[1:]
	}
	switch {
	case len(m.args) > maxArgs:
		return usagef("unexpected argument %q", m.args[maxArgs])
	case fs.Lookup("format") != nil && m.format != formatTable && m.format != formatJSON:
		return usagef("-format=%s: must be table or json", m.format)
	}
	return nil
}

// flagError rewrites an error of package flag for users, and suggests the nearest option for an
// unknown one.
func flagError(err error, fs *flag.FlagSet) string {
	text := err.Error()
	name, unknown := strings.CutPrefix(text, "flag provided but not defined: -")
	if !unknown {
		return strings.NewReplacer("flag needs an argument: ", "missing value for ", " for flag ", " for ").Replace(text)
	}
	var names []string
	fs.VisitAll(func(f *flag.Flag) { names = append(names, f.Name) })
	text = fmt.Sprintf("unknown option -%s", strings.TrimPrefix(name, "-"))
	if near := nearest(strings.TrimPrefix(name, "-"), names); near != "" {
		text += fmt.Sprintf(", did you mean -%s?", near)
	}
	return text
}

// agentAddress returns the configured address of the agent or, without any, the socket if an
// agent answers there. "" means the default of package api.
func agentAddress(configured, socket string) string {
	if configured != "" {
		return configured
	}
	answers := func(network, address string) error {
		conn, err := net.DialTimeout(network, address, time.Second)
		if err != nil {
			return err
		}
		return conn.Close()
	}
	err := answers("unix", socket)
	if errors.Is(err, fs.ErrPermission) && answers("tcp", strings.TrimPrefix(api.DefaultAddress, "http://")) != nil {
		err = nil // nothing else to ask: the error will say who may open the socket
	}
	if err != nil {
		return ""
	}
	return "unix://" + socket
}

// connect creates the client for the agent that the options name. The caller closes it.
func (m *Meta) connect() (err error) {
	if !m.hasToken {
		m.token = m.Getenv(envToken)
		if file := m.Getenv(envTokenFile); m.token == "" && file != "" {
			text, err := readfile.Any(file, readfile.MaxCredential)
			if err != nil {
				return usagef("%s: %v", envTokenFile, err)
			}
			m.token = strings.TrimSpace(string(text))
		}
	}
	m.client, err = api.NewClient(api.ClientConfig{
		Address: agentAddress(m.address, packageSocket), Token: m.token, CAFile: m.caFile,
		UserAgent: api.CommandLine + version.Version,
	})
	return err
}

// fetchJobs lists the agent's jobs, for commands that have no client.
func (m *Meta) fetchJobs(ctx context.Context) ([]api.Job, error) {
	if err := m.connect(); err != nil {
		return nil, err
	}
	defer m.client.Close()
	return m.client.Jobs(ctx)
}

// json prints v as the command's result.
func (m *Meta) json(v any) error { return m.encode(v, "  ") }

// encode prints v as JSON, in one line if indent is "".
func (m *Meta) encode(v any, indent string) error {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", indent)
	if err := enc.Encode(v); err != nil {
		return err
	}
	_, err := m.Stdout.Write(asciiControls(b.Bytes()))
	return err
}

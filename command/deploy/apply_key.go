package deploy

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"

	"golang.org/x/crypto/ssh"
	sshagent "golang.org/x/crypto/ssh/agent"
	"golang.org/x/term"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/readfile"
)

const envSSHAgent = "SSH_AUTH_SOCK"

// keyring finds the key with which apply signs: in a file, or in ssh-agent.
type keyring struct {
	*base.Env
	file  string    // -key
	agent io.Closer // nil: not connected
}

func (k *keyring) close() {
	if k.agent != nil {
		_ = k.agent.Close()
	}
}

// signer returns the key of -key or, without that option, the first key in ssh-agent that has one of the accepted
// fingerprints.
func (k *keyring) signer(accepted []string) (ssh.Signer, error) {
	if len(accepted) == 0 {
		return nil, base.Failf("the agent has no signing keys configured").WithHint("the agent's apply.signers file is empty or cannot be read")
	}
	if k.file == "" {
		signer, err := k.fromAgent(accepted...)
		if err != nil {
			return nil, base.Failf("no key to sign with: %v", err).WithHint("pass -key FILE, or ssh-add a key that is in the node's apply.signers")
		}
		return signer, nil
	}
	signer, err := k.fromFile()
	switch {
	case err != nil:
		return nil, base.Failf("-key %s: %v", k.file, err)
	case !slices.Contains(accepted, ssh.FingerprintSHA256(signer.PublicKey())):
		return nil, base.Failf("the agent does not accept the key %s", ssh.FingerprintSHA256(signer.PublicKey())).
			WithHint("add the public key to the apply.signers file on each node")
	}
	return signer, nil
}

// fromFile reads a private key. For a public key, or one that is encrypted or on a hardware token, it looks for
// the private key in ssh-agent.
func (k *keyring) fromFile() (ssh.Signer, error) {
	text, err := readfile.Any(k.file, readfile.MaxCredential)
	if err != nil {
		return nil, err
	}
	text = readfile.UTF8(text)
	signer, err := ssh.ParsePrivateKey(text)
	if err == nil {
		return signer, nil
	}
	locked, _ := errors.AsType[*ssh.PassphraseMissingError](err)
	public, _, _, _, _ := ssh.ParseAuthorizedKey(text)
	if public == nil && locked != nil {
		public = locked.PublicKey
	}
	if beside, err := readfile.Credential(k.file + ".pub"); public == nil && err == nil {
		public, _, _, _, _ = ssh.ParseAuthorizedKey(beside)
	}
	if public != nil {
		if signer, err = k.fromAgent(ssh.FingerprintSHA256(public)); err == nil {
			return signer, nil
		}
	}
	switch in, _ := k.Stdin.(*os.File); {
	case locked != nil && in != nil && term.IsTerminal(int(in.Fd())):
		_, _ = fmt.Fprintf(k.Stderr, "Passphrase of %s: ", k.file)
		passphrase, err := term.ReadPassword(int(in.Fd()))
		if k.Notef(""); err != nil {
			return nil, err
		}
		return ssh.ParsePrivateKeyWithPassphrase(text, passphrase)
	case locked != nil:
		return nil, errors.New("the key has a passphrase, and there is no terminal to ask for it: use ssh-add")
	case public != nil:
		return nil, fmt.Errorf("this key must be in ssh-agent, but %w", err)
	}
	return nil, fmt.Errorf("it is not an SSH key: %w", err)
}

// fromAgent returns the first key in ssh-agent that has one of some fingerprints.
func (k *keyring) fromAgent(fingerprints ...string) (ssh.Signer, error) {
	socket := k.Getenv(envSSHAgent)
	if socket == "" {
		return nil, errors.New(envSSHAgent + " is not set")
	}
	conn, err := net.DialTimeout("unix", socket, readfile.Timeout)
	if err != nil {
		return nil, fmt.Errorf("ssh-agent cannot be reached: %w", err)
	}
	k.agent = conn
	signers, err := sshagent.NewClient(conn).Signers()
	if err != nil {
		return nil, fmt.Errorf("cannot list the keys in ssh-agent: %w", err)
	}
	for _, signer := range signers {
		if slices.Contains(fingerprints, ssh.FingerprintSHA256(signer.PublicKey())) {
			return signer, nil
		}
	}
	return nil, fmt.Errorf("none of the %s in ssh-agent is an accepted signing key", render.Count(len(signers), "key"))
}

package httpapi

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/bind"
	"github.com/yacron2/yacron2/internal/safefile"
)

// The modes of unix sockets.
const (
	defaultSocketMode = 0o660 // for the agent's user and group
	privateSocketMode = 0o600
)

// listen binds one address. mode is for unix sockets; 0 means the default.
func listen(l config.Listener, mode os.FileMode, certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error)) (net.Listener, error) {
	switch l.Scheme {
	case "http":
		return net.Listen(bind.TCP(l.Address))
	case "https":
		if _, err := certificate(nil); err != nil {
			return nil, err
		}
		network, address := bind.TCP(l.Address)
		return tls.Listen(network, address, &tls.Config{
			MinVersion:     tls.VersionTLS12,
			GetCertificate: certificate,
			NextProtos:     []string{"http/1.1"},
		})
	case "unix":
		listener, err := listenUnix(l.Address, mode)
		if err != nil {
			return nil, fmt.Errorf("socket %s: %w", l.Address, err)
		}
		return listener, nil
	}
	return nil, fmt.Errorf("listen address %q: the scheme must be http, https or unix", l)
}

// listenUnix binds the socket in a private folder and moves it into place once it has its mode,
// so that no client can connect earlier. The umask would affect the whole process.
func listenUnix(path string, mode os.FileMode) (net.Listener, error) {
	if err := replaceable(path); err != nil {
		return nil, err
	}
	if err := makeSocketDir(path); err != nil {
		return nil, err
	}
	private, err := os.MkdirTemp(filepath.Dir(path), ".yacron2-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(private) }()
	hidden := filepath.Join(private, "s")
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: hidden, Net: "unix"})
	if err != nil {
		return nil, err
	}
	l.SetUnlinkOnClose(false)
	info, err := os.Lstat(hidden)
	if err = errors.Join(err, os.Chmod(hidden, cmp.Or(mode, defaultSocketMode)), os.Rename(hidden, path)); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return &unixListener{Listener: l, path: path, info: info}, nil
}

// makeSocketDir creates the directory of a socket, because /run is empty after a boot.
func makeSocketDir(socket string) error {
	dir := filepath.Dir(socket)
	if err := safefile.Check(dir); err != nil {
		return err
	}
	// If Mkdir fails, the first use of the directory reports the error.
	_ = os.Mkdir(dir, 0o755) //nolint:gosec // the mode of the socket says who can use it
	return nil
}

// setSocketMode changes the mode of a bound socket; 0 means the default.
func setSocketMode(path string, mode os.FileMode) error {
	if err := safefile.Check(path); err != nil {
		return err
	}
	return os.Chmod(path, cmp.Or(mode, defaultSocketMode))
}

// replaceable returns an error if path is a socket that answers, or another file. The socket of
// a dead process can be replaced.
func replaceable(path string) error {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case info.Mode().Type() != fs.ModeSocket:
		return errors.New("the path exists and is not a socket")
	}
	conn, err := net.DialTimeout("unix", path, time.Second)
	if err == nil {
		return errors.Join(fmt.Errorf("another process is listening on it: %w", syscall.EADDRINUSE), conn.Close())
	}
	return nil
}

// unixListener removes its socket file on Close, unless another process has replaced it.
type unixListener struct {
	net.Listener
	path string
	info os.FileInfo
}

func (l *unixListener) Close() error {
	// Once the socket is closed and removed, a new one can get its inode number.
	if err := l.Listener.Close(); err != nil {
		return err
	}
	if l.isInPlace() {
		return os.Remove(l.path)
	}
	return nil
}

// isInPlace reports whether the path still leads to this socket.
func (l *unixListener) isInPlace() bool {
	now, err := os.Lstat(l.path)
	return err == nil && os.SameFile(now, l.info)
}

// localURL returns the URL at which a client on this machine reaches a listener.
func localURL(address config.Listener, l net.Listener) string {
	if address.Scheme == "unix" {
		path, _ := filepath.Abs(address.Address) // A relative path could not have been bound without a working directory.
		return "unix://" + path
	}
	host, port, _ := net.SplitHostPort(l.Addr().String())
	if net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	return address.Scheme + "://" + net.JoinHostPort(host, port)
}

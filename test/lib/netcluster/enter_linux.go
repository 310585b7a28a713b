package netcluster

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"runtime"

	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Listen opens a free port on the loopback interface of a host, which no fault affects. The caller must close it.
func (n *Net) Listen(name string) net.Listener {
	n.tb.Helper()
	return n.ListenAt(name, "127.0.0.1:0")
}

// ListenAt is like Listen, with a loopback address that the caller chooses.
func (n *Net) ListenAt(name, address string) (listener net.Listener) {
	n.tb.Helper()
	testutil.Must(n.tb, inNamespace(n.Host(name).namespace, func() (err error) {
		listener, err = net.Listen("tcp", address)
		return err
	}))
	return listener
}

// inNamespace calls open in a network namespace. The sockets that it creates stay there.
func inNamespace(name string, open func() error) error {
	namespace, err := os.Open(filepath.Join(namespaceDir, name))
	if err != nil {
		return err
	}
	defer namespace.Close()
	result := make(chan error)
	go func() {
		runtime.LockOSThread() // for good: no other goroutine may use the thread if it fails to return
		result <- visit(namespace, open)
	}()
	return <-result
}

// visit moves this thread into a namespace for one call. It has to return, because it may be the main thread, which
// never ends: this process would then be killed with the others in that namespace.
func visit(namespace *os.File, do func() error) error {
	home, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return err
	}
	defer home.Close()
	if err := unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET); err != nil {
		return err
	}
	err = do()
	return errors.Join(err, unix.Setns(int(home.Fd()), unix.CLONE_NEWNET))
}

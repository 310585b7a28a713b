package smoke

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// TestMain also serves as the program that the jobs run, because no other program exists on all systems.
func TestMain(m *testing.M) {
	switch {
	case len(os.Args) > 2 && os.Args[1] == "print":
		fmt.Printf("%q\n", os.Args[2:])
	case len(os.Args) > 2 && os.Args[1] == "hang":
		hang(os.Args[2])
	default:
		os.Exit(testcluster.Main(m, 1))
	}
}

// hang keeps a connection open until the process is killed, or the test closes the connection.
func hang(address string) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		fmt.Println(err)
		return
	}
	defer conn.Close()
	fmt.Println("connected")
	io.Copy(io.Discard, conn)
}

// installProgram copies the test binary to a path that contains a space, and returns the path.
func installProgram(t *testing.T, dir string) string {
	self, err := os.Executable()
	testutil.Must(t, err)
	content, err := os.ReadFile(self)
	testutil.Must(t, err)
	path := filepath.Join(dir, "my program.exe")
	testutil.Must(t, os.WriteFile(path, content, 0o700))
	return path
}

// removeTree replaces os.RemoveAll, which needs a system call that Wine 8 lacks. The cleanup of t.TempDir reports
// any files that remain.
func removeTree(path string) {
	entries, _ := os.ReadDir(path)
	for _, e := range entries {
		removeTree(filepath.Join(path, e.Name()))
	}
	os.Remove(path)
}

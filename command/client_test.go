package command

import (
	"net"
	"path/filepath"
	"testing"
)

func TestAgentAddress(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	if got := agentAddress("", socket); got != "" {
		t.Errorf("without a socket: %q", got)
	}
	l, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if got, want := agentAddress("", socket), "unix://"+socket; got != want {
		t.Errorf("with a socket: %q, want %q", got, want)
	}
	if got := agentAddress("http://db1:8080", socket); got != "http://db1:8080" {
		t.Errorf("a configured address: %q", got)
	}
}

package command

import (
	"bytes"
	"io"
	"os"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestInviteOmitsInstructionsInAPipe(t *testing.T) {
	address := serve(t, map[string]any{"/cluster/invite": api.Invitation{Name: "b", Token: "the-token"}})
	args := []string{"cluster", "invite", "-address", address, "b"}
	run(t, nil, args...).expect(t, base.ExitOK, []string{"the-token\n"}, []string{"yacron2 cluster join -name b"})

	reader, writer, err := os.Pipe()
	testutil.Must(t, err)
	defer reader.Close()
	var stderr bytes.Buffer
	env := ProcessEnv()
	env.Stdout, env.Stderr = writer, &stderr
	code := Run(args, env)
	writer.Close()
	stdout, err := io.ReadAll(reader)
	testutil.Must(t, err)
	result{code, string(stdout), stderr.String()}.expect(t, base.ExitOK, []string{"the-token\n"}, nil)
}

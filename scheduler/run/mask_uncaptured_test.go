//go:build unix

package run

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestUncapturedOutputIsMaskedButNotKept(t *testing.T) {
	var stdout, stderr bytes.Buffer
	p := Start(Spec{
		JobName: "j", Argv: []string{"/bin/sh", "-c", "echo out x7K; echo err x7K >&2"}, SaveLimit: 10, StreamPrefix: "[{job_name}] ",
		Secrets: func() []string { return []string{"x7K"} }, MaskUncaptured: true, Stdout: &stdout, Stderr: &stderr,
	})
	<-p.Done()
	assert.Equal(t, "out ***\n", stdout.String(), "re-emitted standard output")
	assert.Equal(t, "err ***\n", stderr.String(), "re-emitted standard error")
	assert.Equal(t, Stream{}, p.Result().Stdout, "retained standard output")
	assert.Equal(t, Stream{}, p.Result().Stderr, "retained standard error")
	assert.Zero(t, p.log.next, "number of lines in the log")
}

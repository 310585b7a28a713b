package config

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestLocalZoneOfWindows(t *testing.T) {
	const job = "jobs: [{name: a, command: x, schedule: '@daily', utc: false}]\n"
	const election = "cluster: {backend: etcd}\n"
	load := func(host testHost, text string) (*Config, Diagnostics) {
		return Load(Sources{Inline: []Inline{{"a.yaml", text}}, Host: host})
	}
	windows := testHost{zoneErr: errWindowsZone}

	if alone, diags := load(windows, job); len(diags) > 0 || alone.Jobs[0].Location != time.Local {
		t.Errorf("a single agent does not use the machine's zone: %v", diags)
	}

	elected, diags := load(windows, job+election)
	if len(diags) != 1 || diags[0].Severity != Note {
		t.Fatalf("want one note, got %v", diags)
	}
	if inUTC, _ := load(testHost{zone: "UTC"}, job+election); elected.JobSetID != inUTC.JobSetID {
		t.Error("with election, the job-set ID differs from that of a machine in UTC")
	}
}

func TestSeveralLinesForCmdAreNoted(t *testing.T) {
	for keys, want := range map[string]bool{
		`shell: cmd.exe, command: "cd data\ndump"`: true,
		`shell: cmd.exe, command: "dump\n"`:        false,
		`shell: pwsh, command: "cd data\ndump"`:    false,
	} {
		_, diags := Load(Sources{Inline: []Inline{{"a.yaml", "jobs: [{name: a, schedule: '@daily', " + keys + "}]"}}, Host: testHost{}})
		got := strings.Contains(diags.Notes().Error(), "only the first line")
		assert.Equal(t, want, got, "whether %s gets the note; diagnostics: %v", keys, diags)
	}
}

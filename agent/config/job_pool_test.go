package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPoolKeysWithoutEffectAreNoted(t *testing.T) {
	const (
		daily     = "command: x, schedule: '@daily', "
		spread    = "distribution: spread"
		elsewhere = "onFailure: {retry: {maximumRetries: 1, elsewhere: true}}"
		etcd      = "cluster: {backend: etcd}"
		gossip    = "cluster: {listen: 'a:1', tls: {ca: a, cert: b, key: c}, peers: [{host: 'b:1'}, {host: 'c:1'}], "
	)
	for name, c := range map[string]struct{ job, rest, want string }{
		"a Leader job":        {daily + spread + ", " + elsewhere, etcd, ""},
		"a file of only jobs": {daily + spread + ", " + elsewhere, "", ""},
		"EveryNode":           {daily + "clusterPolicy: EveryNode, " + spread, "", "distribution has no effect on a job whose clusterPolicy is EveryNode"},
		"Local":               {daily + "clusterPolicy: Local, " + elsewhere, "", "elsewhere has no effect on a job whose clusterPolicy is Local"},
		"from defaults":       {daily + "clusterPolicy: EveryNode", "defaults: {" + spread + ", " + elsewhere + "}", ""},
		"an approval":         {"approval: true, after: [first], " + spread, "", "distribution has no effect on an approval step, which runs no command"},
		"a single agent":      {daily + elsewhere, "dataDir: /data", "elsewhere has no effect without a cluster"},
		"no election":         {daily + spread, gossip + "electLeader: false}", "distribution has no effect without leader election"},
		"@reboot on etcd":     {"command: x, schedule: '@reboot', " + spread, etcd, "distribution has no effect on a job that runs @reboot with the etcd backend"},
		"@reboot on gossip":   {"command: x, schedule: '@reboot', " + spread, gossip + "electLeader: true}", ""},
		"no retries":          {daily + "onFailure: {retry: {maximumRetries: 0, elsewhere: true}}", etcd, "elsewhere has no effect while maximumRetries is 0"},
		"an override":         {daily + "distribution: single-leader", etcd + "\ndefaults: {" + spread + "}", ""},
		"a spread cluster": {
			daily + "distribution: single-leader", gossip + "electLeader: true, distribution: spread}",
			"distribution has no effect here: cluster.distribution is spread, which applies to all jobs",
		},
	} {
		t.Run(name, func(t *testing.T) {
			text := "jobs: [{name: first, " + daily + "}, {name: a, " + c.job + "}]\n" + c.rest
			cfg, diags := Load(Sources{Inline: []Inline{{"a.yaml", text}}, Host: testHost{}})
			require.NotNil(t, cfg, "the configuration should load: %v", diags)
			got := ""
			for _, d := range diags.Notes() {
				if d.Key == "distribution" || d.Key == "onFailure.retry.elsewhere" {
					got += d.Message
				}
			}
			assert.Equal(t, c.want, got, "note")
		})
	}
}

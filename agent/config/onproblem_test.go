package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestHeartbeatRequiresDeliveryByDefault(t *testing.T) {
	for setting, want := range map[string]Heartbeat{
		"":                       {RequireDelivery: true},
		"requireDelivery: true":  {RequireDelivery: true, RequireReceiver: true},
		"requireDelivery: false": {},
	} {
		got := mustLoad(t, testHost{}, yamlFile("heartbeat:\n  url: {fromEnvVar: URL}\n  "+setting)).Heartbeat
		want.URL = got.URL
		assert.Equal(t, want, *got, "with %q", setting)
	}
}

package command

import (
	"errors"
	"net/http"
	"strings"

	"github.com/yacron2/yacron2/api"
)

// legacyHasRun recognises api.CodeRan by its text, because agents before version 0.4 send no code.
func legacyHasRun(err error) bool {
	refusal, ok := errors.AsType[*api.Error](err)
	if !ok || refusal.StatusCode != http.StatusConflict {
		return false
	}
	return strings.HasSuffix(refusal.Message(), "has run, or another node is running it")
}

// awaitsUpgrade reports whether a node lacks a majority only because peers have yet to be upgraded. Upgrade
// scripts wait for the leader command before they go on to those peers.
func awaitsUpgrade(c *api.Cluster) bool {
	older := 0
	for _, p := range c.Peers {
		if p.OlderVersion && (p.Status == api.PeerDrifted || p.Status == api.PeerSyncing) {
			older++
		}
	}
	return c.ElectLeader && !c.Quorate && older > 0 && c.Agreeing+older >= c.Quorum
}

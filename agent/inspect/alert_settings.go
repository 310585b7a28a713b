package inspect

import (
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
)

// alertWatch remembers since when the voters' settings for alerts differ.
type alertWatch struct {
	salt string // of this process

	mu    sync.Mutex
	since time.Time // zero while the settings are the same
}

// observe records a comparison, and returns how long the settings have differed.
func (w *alertWatch) observe(c health.AlertComparison) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case c.Difference == "":
		w.since = time.Time{}
		return 0
	case w.since.IsZero():
		w.since = time.Now()
	}
	return time.Since(w.since)
}

func alertSettings(cfg *config.Config) health.AlertSettings {
	onProblem, heartbeat := cfg.Alerts.Effective("onProblem"), cfg.Alerts.Effective("heartbeat")
	s := health.AlertSettings{Version: cfg.Version, OnProblem: onProblem.Sum, Heartbeat: heartbeat.Sum, Links: cfg.Web != nil && cfg.Web.ExternalURL != ""}
	isUnknown := func(section config.AlertSection) bool { return section.Sum != nil && section.SecretSum == nil }
	if !isUnknown(onProblem) && !isUnknown(heartbeat) {
		s.Secrets = slices.Concat(onProblem.SecretSum, heartbeat.SecretSum)
	}
	return s
}

// compareAlerts compares the settings of the voters among hosts, and returns how long they have differed.
func (in *Inspector) compareAlerts(hosts []health.Host) (c health.AlertComparison, lasted time.Duration) {
	if cfg := in.local.Config(); cfg.Role.Worker {
		c = health.ReportedAlerts(hosts)
	} else {
		c = health.CompareAlerts(alertSettings(cfg), hosts)
	}
	return c, in.alerts.observe(c)
}

// alertDigest returns what the other nodes need to compare the settings for alerts. It is zero on a worker.
func (s *snapshot) alertDigest() (digest health.AlertDigest) {
	c, _ := s.compareAlerts(s.findVoters()) // Workers call this too, so that they know how long a difference has lasted.
	if cfg := s.local.Config(); !cfg.Role.Worker {
		digest = alertSettings(cfg).Digest(s.alerts.salt)
		digest.Difference = c.Difference
	}
	return digest
}

// addAlertsDiffer adds the problem that the voters' settings for alerts have differed for some time.
func (s *snapshot) addAlertsDiffer(list *health.List) {
	switch c, lasted := s.compareAlerts(s.hosts); {
	case lasted >= health.AlertsMayDiffer:
		list.Add(health.AlertsDiffer(c.Difference))
	case c.Difference != "", c.Incomplete, s.justStarted():
		list.AddChecks(health.UnknownCheck(api.KindTrouble, health.CodeAlertsDiffer))
	}
}

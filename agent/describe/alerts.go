package describe

import (
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

// AlertSections converts the sections onProblem and heartbeat. salt and secrets are as for Definition.
func AlertSections(sections config.AlertSections, salt string, secrets bool) []api.AlertSection {
	return lists.Map(sections, func(s config.AlertSection) api.AlertSection {
		return api.AlertSection{
			Key: s.Key, Applied: s.Applied, Values: definedValues(s.Settings, salt, secrets),
			Routes: lists.Map(s.Routes, func(r config.Route) api.Route { return api.Route{Name: r.Name, Jobs: r.Patterns, Labels: r.Labels} }),
		}
	})
}

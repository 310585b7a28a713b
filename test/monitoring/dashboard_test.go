package monitoring

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// dashboard is what the tests need of the dashboard.
type dashboard struct {
	Panels []struct {
		ID      int
		Type    string
		Title   string
		GridPos struct{ X, Y, W, H int }
		Targets []struct {
			RefID string `json:"refId"`
			Expr  string
		}
		Datasource struct{ UID string }
	}
	Templating struct {
		List []struct {
			Name       string
			Definition string
			AllValue   string
		}
	}
	Annotations struct {
		List []struct{ Expr string }
	}
}

func theDashboard(tb testing.TB) dashboard {
	tb.Helper()
	var d dashboard
	if err := json.Unmarshal([]byte(read(tb, "grafana-dashboard.json")), &d); err != nil {
		tb.Fatal(err)
	}
	return d
}

// queries returns every expression of the dashboard and the rules, by location.
func queries(tb testing.TB) map[string]string {
	tb.Helper()
	all := map[string]string{}
	for _, g := range rules(tb).Groups {
		for _, r := range g.Rules {
			all["alert "+r.Alert] = r.Expr
		}
	}
	d := theDashboard(tb)
	for _, p := range d.Panels {
		for _, t := range p.Targets {
			all[fmt.Sprintf("panel %q %s", p.Title, t.RefID)] = t.Expr
		}
	}
	for i, a := range d.Annotations.List {
		all[fmt.Sprintf("annotation %d", i)] = a.Expr
	}
	label := regexp.MustCompile(`^label_values\((.*), \w+\)$`)
	for _, v := range d.Templating.List {
		if m := label.FindStringSubmatch(v.Definition); m != nil {
			all["variable "+v.Name] = m[1]
		}
	}
	return all
}

// selector matches a series selector: a metric name and optional label matchers.
var selector = regexp.MustCompile(`\b((?:yacron2|memberlist|process|go)_[a-z0-9_]+|up)\b(\{[^}]*\})?`)

// selectors lists the selectors of an expression, with the dashboard's variables set to "All".
func selectors(expr string) []string {
	var list []string
	expr = strings.NewReplacer(`$job_name`, `.*`, `$job`, `.*`, `$__rate_interval`, `1m`).Replace(expr)
	for _, m := range selector.FindAllStringSubmatch(expr, -1) {
		list = append(list, m[0])
	}
	return list
}

// Panels do not overlap and use only defined variables.
func TestDashboard(t *testing.T) {
	d := theDashboard(t)
	known := map[string]bool{"__rate_interval": true}
	for _, v := range d.Templating.List {
		known[v.Name] = true
	}
	variable := regexp.MustCompile(`\$\{?(\w+)`)
	ids := map[int]string{}
	place := map[[2]int]string{}
	graphs := 0
	for _, p := range d.Panels {
		if p.Title == "" || ids[p.ID] != "" {
			t.Errorf("panel %q has the id of %q", p.Title, ids[p.ID])
		}
		ids[p.ID] = p.Title
		g := p.GridPos
		assert.Positive(t, g.W, "width of panel %q", p.Title)
		assert.Positive(t, g.H, "height of panel %q", p.Title)
		assert.GreaterOrEqual(t, g.X, 0, "left edge of panel %q", p.Title)
		assert.LessOrEqual(t, g.X+g.W, 24, "right edge of panel %q", p.Title)
		for x := g.X; x < g.X+g.W; x++ {
			for y := g.Y; y < g.Y+g.H; y++ {
				if other := place[[2]int{x, y}]; other != "" {
					t.Fatalf("panels %q and %q overlap", p.Title, other)
				}
				place[[2]int{x, y}] = p.Title
			}
		}
		if p.Type == "row" {
			continue
		}
		graphs++
		if len(p.Targets) == 0 || p.Datasource.UID != "${datasource}" {
			t.Errorf("panel %q asks %q for %d series", p.Title, p.Datasource.UID, len(p.Targets))
		}
		for _, target := range p.Targets {
			for _, m := range variable.FindAllStringSubmatch(target.Expr, -1) {
				if !known[m[1]] {
					t.Errorf("panel %q uses $%s, which is not there", p.Title, m[1])
				}
			}
		}
	}
	if graphs < 20 {
		t.Errorf("%d panels", graphs)
	}
}

// Other programs also have series such as up and process_open_fds. Without a custom value, Grafana replaces "All" by the
// values that the variable's query finds.
func TestDashboardShowsOnlyAgents(t *testing.T) {
	for _, v := range theDashboard(t).Templating.List {
		if v.Name == "job" {
			assert.Empty(t, v.AllValue, "a custom value for All could include other targets")
			assert.Contains(t, v.Definition, "yacron2_", "query that lists the clusters")
		}
	}
	for place, expr := range queries(t) {
		for _, s := range selector.FindAllString(expr, -1) {
			if strings.HasPrefix(place, "panel") && !strings.Contains(s, `job=~"$job"`) {
				t.Errorf("%s: %s is not limited to the chosen clusters", place, s)
			}
		}
	}
}

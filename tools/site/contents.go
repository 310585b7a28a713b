package main

// chapter is a heading of the navigation with its pages, by their names without ".md".
type chapter struct {
	title string
	pages []string
}

// contents is the order of all pages. A page of website/ that is not in it fails the
// build.
func contents() []chapter {
	return []chapter{
		{"Guides", []string{"index", "install", "quickstart", "from-cron", "cluster", "many-hosts", "chains", "notifications", "health", "secrets", "expose", "backup", "troubleshooting", "upgrade"}},
		{"References", []string{"service", "jobs", "crontab-reference", "cluster-reference", "host-reference", "chain-reference", "notification-reference", "dashboard", "edge-cases"}},
		{"Explanations", []string{"guarantees", "security", "election", "architecture", "performance"}},
		{"Other set-ups", []string{"certificates", "backends", "sign-in", "recipes"}},
		{"Migration", []string{"from-yacron2", "from-others"}},
		{"Configuration", []string{"reference", "configuration", "hcl", "schedules", "resources", "apply"}},
		{"Look up", []string{"commands", "audit", "http-api", "go-api", "metrics", "glossary"}},
		{"Project", []string{"contributing", "changelog"}},
	}
}

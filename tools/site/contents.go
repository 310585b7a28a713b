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
		{"Guides", []string{"index", "install", "quickstart", "from-cron", "cluster", "many-hosts", "chains", "notifications", "secrets", "expose", "troubleshooting", "upgrade"}},
		{"Explanations", []string{"guarantees", "election", "architecture"}},
		{"Reference", []string{"reference", "commands", "http-api", "go-api", "metrics", "glossary", "edge-cases"}},
		{"Reference: jobs", []string{"jobs", "schedules", "chain-rules", "fleet", "resources", "reporting", "recipes"}},
		{"Reference: files", []string{"configuration", "reload", "apply", "hcl", "crontab", "system-crontabs", "date-files"}},
		{"Reference: clusters", []string{"membership", "certificates", "backends", "sizing"}},
		{"Reference: operation", []string{"service", "dashboard", "sign-in", "audit", "shared-machines", "performance"}},
		{"Reference: migration", []string{"from-yacron2", "from-others"}},
		{"Project", []string{"contributing", "changelog"}},
	}
}

package main

// chapter is a heading of the navigation with its pages, by their names without ".md".
type chapter struct {
	title string
	pages []string
}

// projectChapter contains the pages for contributors and the changelog, which the search leaves out.
const projectChapter = "Project"

// contents is the order of all pages. A page of website/ that is not in it fails the
// build.
func contents() []chapter {
	return []chapter{
		{"Start", []string{"index", "install", "quickstart", "notifications", "from-cron", "from-others"}},
		{"Jobs", []string{"jobs", "schedules", "secrets", "chains", "recipes"}},
		{"A cluster", []string{"cluster-overview", "cluster", "apply", "many-hosts", "share-work", "dead-host", "cluster-maintenance", "backup"}},
		{"How to", []string{"access", "ci", "chosen-hosts", "fleets", "members", "restore", "certificates", "backends"}},
		{"Operate", []string{"troubleshooting", "dashboard", "history", "upgrade"}},
		{"Understand", []string{"guarantees", "health", "security", "architecture", "performance"}},
		{"Look up", []string{"reference", "configuration", "receivers", "commands", "command-reference", "http-api", "metrics", "glossary"}},
		{"Reference", []string{"placement"}},
		{"In depth", []string{"apply-details", "membership", "lost-runs", "lease-stores"}},
		{projectChapter, []string{"contributing", "testing", "releasing", "changelog", "changelog-older"}},
	}
}

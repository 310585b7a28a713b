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
		{"One host", []string{"index", "install", "quickstart", "from-cron", "retries", "alerts", "dashboard", "history", "upgrade"}},
		{"A cluster", []string{"cluster", "apply", "fleets", "placement", "dead-host", "members", "backup", "certificates", "backends"}},
		{"Jobs", []string{
			"jobs", "schedules", "scripts", "conditions", "containers", "secrets", "run-by-hand", "limits", "chains", "recipes", "from-others",
		}},
		{"Operate", []string{"troubleshooting", "health", "repair", "pause", "receivers", "access"}},
		{"Reference", []string{"configuration", "reference", "commands", "command-reference", "http-api", "metrics", "glossary"}},
		{"Design", []string{"guarantees", "security", "architecture", "performance"}},
		{projectChapter, []string{"contributing", "testing", "releasing", "changelog", "changelog-older"}},
	}
}

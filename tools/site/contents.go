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
		{"One host", []string{
			"index", "install", "quickstart", "from-cron", "retries", "notifications", "open-dashboard", "investigate", "upgrade",
		}},
		{"A cluster", []string{
			"cluster-overview", "cluster", "apply", "many-hosts", "share-work", "dead-host", "cluster-maintenance", "backup",
		}},
		{"On call", []string{"troubleshooting"}},
		{"How to", []string{
			"run-by-hand", "run-once", "holidays", "change-a-job", "scripts", "secrets", "ci", "staging", "chains", "pipeline", "limits",
			"deadline", "routes", "hooks", "weekly-summary", "search-output", "repair", "pause", "access", "sign-in", "containers", "packages",
			"chosen-hosts", "members", "fleets", "restore", "certificates", "backends", "recipes", "from-others",
		}},
		{"Reference", []string{
			"reference", "configuration", "jobs", "schedules", "crontabs", "placement", "alerts", "receivers", "history",
			"commands", "command-reference", "dashboard", "http-api", "metrics", "other-systems", "glossary",
		}},
		{"In depth", []string{
			"guarantees", "health", "rounds", "service", "apply-details", "membership", "lost-runs", "lease-stores",
			"security", "architecture", "performance",
		}},
		{projectChapter, []string{"contributing", "testing", "releasing", "changelog", "changelog-older"}},
	}
}

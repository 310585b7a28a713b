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
		{"Get started", []string{"index", "install", "quickstart"}},
		{"Migrate", []string{"from-cron", "from-yacron2", "from-others"}},
		{"Jobs", []string{"jobs", "schedules", "chains", "recipes", "resources", "configuration", "reload", "apply"}},
		{"Clusters", []string{"cluster", "many-hosts", "certificates", "backends", "fleet", "sizing", "election", "guarantees"}},
		{"Operate", []string{"reporting", "metrics", "audit", "dashboard", "sign-in", "upgrade", "shared-machines", "troubleshooting"}},
		{"Reference", []string{"reference", "hcl", "crontab", "date-files", "commands", "http-api", "go-api", "performance"}},
		{"Project", []string{"architecture", "contributing", "changelog"}},
	}
}

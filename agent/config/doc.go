// Package config turns configuration files into the jobs and settings of one agent.
//
// Start with [Load] in load.go. It reads the files named by [Sources], and returns a [Config] and [Diagnostics]. Load
// does not stop at the first problem: it returns all problems of all files, and returns a Config only if no problem is
// an error. It keeps no state between calls.
//
// Three parsers (YAML, HCL and crontab) read files into the same kind of tree, which consists of mappings, lists and
// scalars with their positions. The schema in keys.go checks the tree, includes and defaults are merged into it, and
// only then is it converted to typed values. Each rule therefore exists once for all three formats, and each problem
// has a file, a line and a column.
//
// # Packages
//
// The packages below this one do not import it, and know neither the table of keys nor the type of a job:
//
//	tree      the tree and its positions
//	diag      collects and prints problems
//	syntax    the YAML and HCL parsers
//	crontab   the crontab parser
//
// # Files
//
// The steps of a load, in order:
//
//	load.go, config.go         the entry point and its result
//	file.go, include*.go       read files and directories, and follow includes
//	disk.go, host*.go          access to the file system and the machine, with permission checks
//	memory.go                  rejects files that would exhaust the memory
//	source_info.go             where a file comes from, and who can read it
//	language.go                chooses the parser
//	hcl_schema.go              describes the schema to the HCL parser
//	crontab*.go                call the crontab parser; crontab_machine*.go runs the machine's crontabs instead of cron
//	migration.go, dags.go      translate the keys of yacron2 1.2 and cronstable
//	expand.go                  replace ${NAME}
//	short_lists.go             accept short values: one element for a list, mappings of jobs and variables, plain URLs
//	short_keys.go              the table of short keys, such as timeout, and their translation
//	keys.go, schema.go         the table of all keys, and the type of its entries
//	check.go, decode.go        validate the tree against the schema, and fill structs from it
//	merge.go                   merges defaults into jobs
//	job_reader.go, job.go      build all jobs and check the rules between them; build one job
//	paths*.go, tlsfiles.go     check the paths and certificates that the configuration names
//	jobsetid.go                the hash with which nodes compare their jobs
//
// A key or section with rules of its own has a file that is named after it, such as schedule.go, env_file*.go,
// report.go, web.go and cluster.go. account.go handles user and group, and job_constraints.go handles nodes and
// resource limits. job_script.go handles script and files, and shipped*.go reads the files that these keys name.
//
// Diagnostics:
//
//	diagnostics.go             the types of package diag that callers use
//	collector.go               the problems and limits of one load
//	ambiguity*.go              settings with two plausible readings, and when they are errors
//	mask*.go                   keep secrets out of the excerpts
//	foreign_keys.go            hints about the keys of other schedulers
//	suggest.go                 hints about mistyped and misplaced keys
//
// Jobs in a cluster:
//
//	apply.go, bundle*.go       the signed files of "yacron2 apply"
//	project.go, awaiting.go    their project name; host jobs that wait for the first applied version
//	worker.go, local.go        the jobs that a worker gets; jobs that belong to one host
//	hold.go, keep_jobs.go      derive a Config that holds back the cluster's jobs, or keeps earlier jobs
//
// Descriptions for other commands:
//
//	explain.go                 each effective value and its origin, for "config show"
//	definition.go              a job as its files define it, for comparing versions
//	reference.go               the schema, for the reference page
//	jsonschema.go              the schema, for editors
//	schedule_trial.go          checks a schedule that is not in a file
package config

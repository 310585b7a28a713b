# Targets for developers and CI. `make` alone lists them.

GO          ?= go
PKGS        ?= ./...
BIN         := bin/yacron2
LINTER      := bin/golangci-lint
# The dashboard's checkers, which npm installs from its lock file.
UITOOLS     := tools/ui/node_modules/.package-lock.json

# Builds, tests and linters use the settings of a release, so they share their compiled packages.
# Releases and tests are linked without debug information, so the compiler need not write it.
export CGO_ENABLED := 0
export GOFLAGS := $(shell $(GO) env GOFLAGS) -trimpath -gcflags=all=-dwarf=false

# A released build is stamped by `make build VERSION=1.2.3`.
VERSION     ?=
STAMP       := $(if $(VERSION),-X github.com/yacron2/yacron2/internal/version.release=$(VERSION))
SOURCE_VERSION = $(shell sed -n 's/^const Source = "\(.*\)"/\1/p' internal/version/version.go)
# The only OS/ARCH of a release, the steps that it omits (vuln, image, or GoReleaser's, such as sbom), and its directory.
TARGET      ?=
SKIP        ?=
DIST        ?= dist
# The commit of the latest release, with which make apidiff and make peers compare.
PREVIOUS_RELEASE ?= ce24bee3
# What make vuln does if it cannot reach its database: fail or warn.
VULN_OFFLINE ?= fail

# How long the tests of one package may take.
TIMEOUT     ?= 30m
# How many packages run their short tests at a time.
PARALLEL    ?= 4
# The race detector covers every package but the following.
# These start no goroutine, and their property tests would take minutes.
UNRACED_PKGS := ./core/... ./election ./test/simulation
# The loader starts no goroutine either. Its tests of huge files take minutes, and the detector falsifies their allocations.
UNRACED_PKGS += ./agent/config/...
# Whole agents in simulated time only compute, and would take ten times as long. ./agent and ./test/e2e run the same code.
UNRACED_PKGS += ./test/agentsim ./test/releases
# These tests drive other processes, or read files. make race-long runs ./test/e2e with the detector in the agents.
UNRACED_PKGS += ./test/backends ./test/chaos ./test/containers ./test/deploy ./test/doctest ./test/e2e ./test/fleet ./test/hosttest ./test/monitoring \
	./test/nettest ./test/smoke ./test/uitest ./test/lib/browser ./test/lib/netcluster ./test/lib/realstore ./test/lib/testcluster
# Generators and other programs for developers, which no release contains.
UNRACED_PKGS += ./tools/...
RACED       ?= $(filter-out $(shell $(GO) list $(UNRACED_PKGS)),$(shell $(GO) list $(PKGS)))
# Tests that measure the memory of agents, which the race detector would falsify. It also makes the largest writes and
# versions outlast their time limits.
UNRACED_TESTS := ^Test(ManyRunsLeaveNothing|ReadersAndReloadsLeaveNothing|JobFloodsItsOutput|LongLinesStayBelow150MB|TwentyWorkers|LargestStates|ApplyReachesNodesThatWereAway)$$
# How long each fuzz target searches, and the folders of packages that have any.
FUZZTIME    ?= 10s
FUZZPKGS    ?= $(shell grep -rl --include='*_test.go' '^func Fuzz' . | xargs -n 1 dirname | sort -u)
# Selection, duration and repetitions of benchmarks. TABLE=columns prints plain text with
# allocations instead of Markdown.
BENCH       ?= .
# Scale, Fleet and AllHostsFail need the whole machine for many minutes, so they run only if BENCH selects them.
BENCHSKIP   ?= $(if $(filter .,$(BENCH)),^BenchmarkScale$$|^BenchmarkFleet$$|^BenchmarkAllHostsFail$$,^$$)
BENCHPKGS   ?= $(shell grep -rl --include='*_test.go' '^func Benchmark' . | xargs -n 1 dirname | sort -u)
BENCHTIME   ?= 1s
BENCHCOUNT  ?= 1
TABLE       ?= markdown
# Benchmarks that mostly wait: for leases, or while they count bytes or idle time. make figures runs them side by side.
WAITING     := KilledLeader/etcd KilledLeader/consul KilledLeader/kubernetes StoppedLeader/kubernetes \
	PowerCut RestartedStore LoadOnStore Growth/together Growth/spread Versions/idle DiskWrites BytesPerRun QuietAgent QuietCluster
# How many random histories each property of the election is checked with.
SIM_CHECKS  ?= 20000
# How many seeds each scenario of the core is run with, and each setup of whole agents.
SIM_RUNS    ?= 200
AGENT_RUNS  ?= 10
# The clusters that the outside checker runs, and the duration and seed of their faults.
# Seed 0 draws a new one and prints it. The default setups cover each backend and each kind of fault, the longest first.
CHAOS_SETUP ?= gossip3+finish gossip3+clock gossip3+confined+bystanders gossip5+spread+join kubernetes+deploy consul+hang \
	gossip3+disk gossip3+edit gossip3 etcd single+full
# make test-full also runs these.
CHAOS_MORE  := single+finish etcd+finish consul+finish kubernetes+finish single gossip5+spread gossip3+wipe gossip5+join \
	gossip3+workers gossip3+apply consul kubernetes single+tiny gossip3+full gossip3+tiny single+deploy etcd+deploy single+hang gossip3+hang \
	gossip3+rename etcd+rename
CHAOS_TIME  ?= 3m
CHAOS_SEED  ?= 0
# How many of them run at once. The checker excuses what a node misses while it gets no CPU time, so more would prove less.
CHAOS_PARALLEL ?= $(shell echo $$((3 * $$(getconf _NPROCESSORS_ONLN) / 2)))
# How long make peers measures. A minute has five rounds; with cron, that takes one of them.
MINUTES     ?= 4
# How many nodes the clusters have that make bench BENCH=Scale runs in one process.
SCALE       ?= 3,9,25,51,101
# How many confined workers the fleets of BENCH=Fleet and BENCH=AllHostsFail have.
FLEET       ?= 1000
# The container engine, its options and the image name. If BASE names a Debian suite, the base
# image is built from Debian's packages instead of being pulled from a registry.
ENGINE      ?= $(notdir $(firstword $(foreach e,docker podman,$(shell command -v $(e) 2>/dev/null))))
IMAGEFLAGS  ?=
IMAGE       ?= yacron2
BASE        ?=
# The parts that make test-full runs. The matrix in .github/workflows/nightly.yml lists the same parts.
PART        ?= long race hosts chaos
# Options of tools/demo, such as other ports.
DEMOFLAGS   ?=

.DEFAULT_GOAL := help

##@ Build and try

# A line that begins with ##@ is a heading of the list.
.PHONY: help
help: ## List the targets and what they do
	@echo 'usage: make TARGET [NAME=value]'
	@awk -F ':.*## ' '/^##@ / { printf "\n%s:\n", substr($$0, 5) } /^[a-z-]+:.*## / { printf "  %-14s %s\n", $$1, $$2 }' $(firstword $(MAKEFILE_LIST))

.PHONY: build
build: ## Build the static binary bin/yacron2
	$(GO) build -ldflags '-s -w $(STAMP)' -o $(BIN) .

.PHONY: dev
dev: build ## Run a single agent in memory with a sample job, API on 127.0.0.1:8080
	$(BIN) agent -dev

.PHONY: demo
demo: build ## Run a cluster of three voters and a worker on loopback until Ctrl-C
	@$(GO) build -o bin/demo ./tools/demo
	@exec bin/demo -binary $(BIN) -dir demo $(DEMOFLAGS)

.PHONY: site
site: ## Build the documentation as a static website into site/
	$(GO) run ./tools/site -out site
	@echo 'open site/index.html'

.PHONY: clean
clean: ## Remove what was built and the demo's files
	rm -rf .cache/release bin demo dist tools/ui/node_modules

# make vet runs all checks of go vet, so go test need not repeat some of them.
# Compilers and linkers yield to the tests that already run.
# Property tests draw the same cases in every run, so that a failure comes from the change.
RAPID_SEED ?= 1
GOTEST = RAPID_SEED=$(RAPID_SEED) $(GO) test -vet=off -toolexec nice -timeout $(TIMEOUT)
# Use RUN instead of -run, so that a target fails if its pattern selects no test.
RUN = -exec 'sh "$(CURDIR)/scripts/selected-tests"' -run
RACETEST = CGO_ENABLED=1 $(GOTEST) -race -skip '$(UNRACED_TESTS)'

# Fewer garbage collections save a fifth of the CPU time. Only long tests measure the memory of agents.
SHORTTEST = YACRON2_E2E_BINARY=$(or $(YACRON2_E2E_BINARY),$(abspath $(BIN))) GOGC=400 $(GOTEST) -short -p $(PARALLEL)

##@ Tests

.PHONY: test
test: build ## Run the short tests of every package, except the costly ones; needs nothing but Go and make
	YACRON2_TEST_SKIP_COSTLY=1 $(SHORTTEST) $(PKGS)

.PHONY: test-short
test-short: build ## Run all short tests, including those that call testutil.Costly
	$(SHORTTEST) $(PKGS)

# The following targets are the further tests of .ci/run. Long tests run few packages at a time, because a node that gets
# no CPU time for seconds really fails over.

COSTLY_FILES = $(shell grep -rl --include='*_test.go' 'testutil\.Costly' .)

.PHONY: test-costly
test-costly: build ## Run only the short tests that make test skips
	pattern=$$(sh scripts/costly-tests $(COSTLY_FILES)) && $(SHORTTEST) -run "$$pattern" $(sort $(dir $(COSTLY_FILES)))

.PHONY: test-sim
test-sim: ## Run each scenario of the simulation with two fixed seeds; make test-long has ten
	YACRON2_SIM_RUNS=2 GOGC=400 $(GOTEST) $(RUN) '^TestScenarios$$' ./test/simulation

.PHONY: test-gossip
test-gossip: ## Run the long tests of gossip and the agent, with clusters in one process
	$(GOTEST) -p 1 ./gossip ./agent ./agent/confine

# Each mistake once, spread over the places. make test-short has those of a single agent, and make test-long has all.
MISTAKES = voter-(program|env-file|dead|replaced)|worker-(tag|account|secret|crontab|cut-off|behind)|confined-(tag|dead)|lease-(ahead|directory|job-file|frozen)

.PHONY: test-problems
test-problems: ## Check in simulated time that no job stops silently after MISTAKES, that maintenance sends no message, and that interrupted jobs finish
	GOGC=400 $(GOTEST) $(RUN) '^TestNoJobStopsSilently$$/($(MISTAKES))' ./test/agentsim
	GOGC=400 $(GOTEST) $(RUN) '^TestMaintenanceSendsNoMessage$$|^TestInterruptedJobsFinish$$' ./test/agentsim

# Only make test-long runs these. They wait for minutes, or repeat other tests with an older agent or with
# Consul sessions that expire early.
SLOW_STORE_TESTS := ^TestUpgrade|^TestLeaseDoesNotGrow|^TestDrain$$/^kubernetes$$|^TestConformance$$/^early$$|WithEarlyExpiry$$

.PHONY: test-stores
test-stores: stores ## Test against the real etcd, Consul and Kubernetes, except SLOW_STORE_TESTS
	$(GOTEST) -p 2 -skip '$(SLOW_STORE_TESTS)' ./test/backends ./lease/...

.PHONY: test-examples
test-examples: stores ## Install the Helm chart into a real API server, and run the recipes that need no container
	$(GOTEST) $(RUN) '^TestHelm|^TestRecipe' ./test/deploy

.PHONY: test-containers
test-containers: build ## Test jobs in containers with a Docker of its own; needs root. make test-long also tests Podman
	YACRON2_E2E_BINARY=$(or $(YACRON2_E2E_BINARY),$(abspath $(BIN))) $(GOTEST) $(RUN) '^TestDocker$$' ./test/containers

.PHONY: test-browser
test-browser: uitools ## Test the dashboard and the website in Chromium
	$(GOTEST) -p 1 ./test/uitest ./tools/site

.PHONY: test-chaos
test-chaos: stores ## Run the outside checker for 30 seconds on etcd, on gossip and on a single agent, with a fixed seed
	$(MAKE) chaos CHAOS_SETUP='etcd gossip3 single' CHAOS_TIME=30s CHAOS_SEED=1

.PHONY: race
race: ## Run the short tests under the race detector; needs a C compiler
	$(RACETEST) -short -p 2 $(RACED)

.PHONY: test-wine
test-wine: ## Run the smoke test with the Windows binary; needs Wine and the linker of mingw-w64
	GOOS=windows GOARCH=amd64 $(GO) build -ldflags '-s -w' -o $(BIN).exe .
	GOOS=windows GOARCH=amd64 YACRON2_E2E_BINARY='Z:$(abspath $(BIN)).exe' \
		$(GOTEST) -count=1 -exec 'sh "$(CURDIR)/scripts/wine"' ./test/smoke

.PHONY: test-arm
test-arm: ## Run the smoke test with the arm64 binary; needs Linux and qemu-user
	GOARCH=arm64 $(GO) build -ldflags '-s -w' -o $(BIN)-arm64 .
	printf '#!/bin/sh\nexec qemu-aarch64 "%s" "$$@"\n' '$(abspath $(BIN))-arm64' >$(BIN)-emulated
	chmod +x $(BIN)-emulated
	YACRON2_E2E_BINARY='$(abspath $(BIN))-emulated' $(GOTEST) -count=1 ./test/smoke

PODMAN = $(shell command -v podman)

# The targets of each part of make test-full.
FULL_long  := test-short ui cross test-wine test-arm modelcheck test-long fuzz
FULL_race  := race race-long
FULL_hosts  = netns systemd test-guest $(if $(PODMAN),test-image image containers)
FULL_chaos := test-chaos full-chaos/all upgrades full-chaos/packets full-chaos/soak

# All targets are goals of one make, so that --keep-going runs the others after a failure.
.PHONY: test-full
test-full: stores uitools ## Run all tests, or those of PART, for a release; needs Linux, root and the programs in test/README.md
	$(MAKE) -j 1 CHAOS_TIME=2m FUZZTIME=1s ENGINE=podman \
		$(foreach part,$(PART),$(or $(FULL_$(part)),$(error PART must be long, race, hosts or chaos)))
	$(if $(PODMAN),,@echo 'there is no podman: the image is not tested here')

# The further runs of the outside checker in make test-full. Only runs of three minutes check onProblem and +hang.
FULL_CHAOS_all     = CHAOS_SETUP='$(CHAOS_SETUP) $(CHAOS_MORE)' CHAOS_TIME=3m
FULL_CHAOS_packets = CHAOS_SETUP='gossip3+packets gossip3+packets+volatile'
FULL_CHAOS_soak    = CHAOS_SETUP=gossip3+soak

$(filter full-chaos/%,$(FULL_chaos)): full-chaos/%:
	$(MAKE) chaos $(FULL_CHAOS_$*)

# ./test/agentsim alone needs about 50 minutes of CPU time.
.PHONY: test-long
test-long: TIMEOUT = 60m
test-long: stores uitools ## Run the long tests of PKGS: real clusters, older versions, mutants, reproducible builds
	$(GOTEST) -p 1 $(PKGS)

# The long tests of these packages only compute, and would take minutes under the race detector.
COMPUTING = $(filter-out %/replication,$(shell $(GO) list ./lease ./scheduler/...))

.PHONY: race-long
race-long: ## Run the long tests under the race detector, real agents included
	$(RACETEST) -p 1 ./test/e2e $(filter-out $(COMPUTING),$(RACED))

GOBENCH = $(GO) test -run '^$$' -benchtime $(BENCHTIME) -count $(BENCHCOUNT) -benchmem -timeout 0

##@ Benchmarks

.PHONY: bench
bench: ## Run the benchmarks (BENCH, BENCHTIME, BENCHCOUNT) and print one table
	@YACRON2_FLEET=$(FLEET) YACRON2_SCALE=$(SCALE) $(GOBENCH) -bench '$(BENCH)' -skip '$(BENCHSKIP)' $(BENCHPKGS) | \
		$(GO) run ./tools/benchtable -$(TABLE)

.PHONY: figures
figures: ## Like bench, but faster: the benchmarks that mostly wait run side by side
	@{ $(GOBENCH) -bench . -skip '$(BENCHSKIP)$(subst $() ,,$(WAITING:%=|%))' $(BENCHPKGS); \
		$(MAKE) -s -j --output-sync $(WAITING:%=waiting/%); } | $(GO) run ./tools/benchtable -$(TABLE)

$(WAITING:%=waiting/%): waiting/%:
	@$(GOBENCH) -bench '$*' $(if $(filter PowerCut Versions/% DiskWrites BytesPerRun Quiet%,$*),./test/e2e,./test/backends)

bin/supercronic: tools/supercronic/go.mod tools/supercronic/go.sum
	cd tools/supercronic && $(GO) build -o ../../bin/supercronic github.com/aptible/supercronic

bin/yacron2-$(PREVIOUS_RELEASE):
	mkdir -p $@.src && git archive $(PREVIOUS_RELEASE) | tar -xC $@.src
	cd $@.src && CGO_ENABLED=0 $(GO) build -trimpath -buildvcs=false -o ../$(@F) .
	rm -r $@.src

.PHONY: peers
peers: build bin/yacron2-$(PREVIOUS_RELEASE) bin/supercronic ## Compare starts and memory with PREVIOUS_RELEASE, supercronic, Debian's cron and a bare loop
	@$(GO) run ./tools/peers -release bin/yacron2-$(PREVIOUS_RELEASE) -minutes $(MINUTES)

##@ Simulations and faults

.PHONY: fuzz
fuzz: ## Run each fuzz target for FUZZTIME
	@GO='$(GO)' sh scripts/fuzz $(FUZZTIME) $(FUZZPKGS)

.PHONY: sim
sim: ## Simulate each scenario with SIM_RUNS seeds and print its digest; check the election with SIM_CHECKS random histories
	YACRON2_SIM_RUNS=$(SIM_RUNS) $(GO) test -count=1 -v -timeout 0 $(RUN) '^TestScenarios$$' ./test/simulation
	YACRON2_SIM_RUNS=$(SIM_RUNS) $(GO) test -count=1 -timeout 0 $(RUN) '^TestRandomRegrouping$$|^TestCalendar$$' ./scheduler
	YACRON2_SIM_RUNS=$(SIM_RUNS) $(GO) test -count=1 -timeout 0 $(RUN) '^TestRandomPages$$' ./scheduler/history/replication
	$(GO) test -count=1 -timeout 0 ./election/... -rapid.checks=$(SIM_CHECKS)

.PHONY: modelcheck
modelcheck: ## Check the register in every order of events in small clusters, and that each safety rule is needed
	YACRON2_MODELCHECK=1 $(GOTEST) -v $(RUN) '^TestNoFiringIsGrantedTwice$$' ./core/register
	$(GOTEST) -count=1 -v $(RUN) '^TestMutantsOfTheRegister$$' ./test/simulation

.PHONY: agentsim
agentsim: ## Run whole agents in simulated time, with AGENT_RUNS seeds for each setup; logs of failures go to .cache
	@mkdir -p .cache
	YACRON2_SIM_RUNS=$(AGENT_RUNS) $(GO) test -count=1 -timeout 0 -artifacts -outputdir $(CURDIR)/.cache ./test/agentsim

.PHONY: chaos
chaos: ## Check real agents from outside, with all features and faults (CHAOS_SETUP, CHAOS_TIME, CHAOS_SEED)
	YACRON2_NETNS=1 YACRON2_CHAOS_SETUP='$(CHAOS_SETUP)' YACRON2_CHAOS_TIME=$(CHAOS_TIME) YACRON2_CHAOS_SEED=$(CHAOS_SEED) \
		$(GO) test -count=1 -v -timeout 0 -parallel $(CHAOS_PARALLEL) $(RUN) '^TestChaos$$' ./test/chaos

.PHONY: stores
stores: bin/etcd ## Build the current etcd that tests run

bin/etcd: tools/etcd/go.mod tools/etcd/go.sum
	cd tools/etcd && $(GO) build -ldflags '-s -w' -o ../../$@ go.etcd.io/etcd/server/v3

.PHONY: upgrades
upgrades: ## Upgrade a cluster on each backend from the previous version, with faults for CHAOS_TIME
	$(MAKE) chaos CHAOS_SETUP='gossip3+upgrade+rename gossip3+confined+upgrade etcd+upgrade+rename consul+upgrade kubernetes+upgrade'

.PHONY: netns
netns: ## Test real agents in networks that fail; needs Linux, root, ip and nft
	YACRON2_NETNS=1 $(GO) test -count=1 -p 1 -timeout 30m ./test/lib/netcluster ./test/nettest ./test/deploy
	YACRON2_NETNS=1 $(GO) test -count=1 $(RUN) '^TestUnattendedWorkers$$' ./test/doctest

##@ Packages, images and releases

.PHONY: systemd
systemd: ## Test the packages under a real systemd; needs Linux, root, debootstrap and goreleaser
	YACRON2_SYSTEMD=1 $(GO) test -count=1 -parallel 3 -timeout 30m ./test/hosttest

.PHONY: test-guest
test-guest: ## Test limits, a reboot and Docker in an emulated Debian; needs amd64, qemu and what make systemd needs
	YACRON2_GUEST=1 $(GO) test -count=1 -v -timeout 60m $(RUN) '^TestGuest$$' ./test/hosttest

comma := ,
SKIPPED = $(subst $(comma), ,$(SKIP))
RELEASE_VERSION = $(or $(VERSION),$(SOURCE_VERSION))
RELEASE_EPOCH = $(or $(SOURCE_DATE_EPOCH),$(shell git log -1 --format=%ct),$(error without git, set SOURCE_DATE_EPOCH))
IMAGE_ARCHS = $(if $(filter image,$(SKIPPED)),,$(notdir $(filter $(or $(TARGET),%),linux/amd64 linux/arm64)))

.PHONY: release
release: ## Build archives, packages, images, SBOMs and their sums into dist/ (VERSION, TARGET, SKIP); needs goreleaser and syft
	@test -z "$(IMAGE_ARCHS)" || { test "$$(id -u)" = 0 && command -v mmdebstrap >/dev/null; } || \
		{ echo 'the images need root and mmdebstrap; SKIP=image omits them' >&2; exit 1; }
	$(if $(filter vuln,$(SKIPPED)),,$(MAKE) vuln VULN_OFFLINE=fail)
	rm -rf .cache/release
	VERSION='$(RELEASE_VERSION)' TARGET='$(TARGET)' SOURCE_DATE_EPOCH=$(RELEASE_EPOCH) \
		goreleaser release --snapshot $(addprefix --skip=,$(filter-out image vuln,$(SKIPPED)) $(if $(filter-out linux/%,$(TARGET)),nfpm))
	set -e; cd .cache/release/dist; for arch in $(IMAGE_ARCHS); do \
		archive=yacron2_$(RELEASE_VERSION)_linux_$$arch.oci.tar; \
		SOURCE_DATE_EPOCH=$(RELEASE_EPOCH) sh '$(CURDIR)/scripts/oci-image' linux/$${arch}_*/yacron2 $$arch '$(RELEASE_VERSION)' ../files/common $$archive; \
		sha256sum $$archive >>SHA256SUMS; \
	done
	mkdir -p '$(DIST)' && rm -f '$(DIST)'/yacron2[-_]*
	for file in SHA256SUMS $$(cut -c 67- .cache/release/dist/SHA256SUMS); do mv .cache/release/dist/$$file '$(DIST)' || exit; done
	@cat '$(DIST)/SHA256SUMS'

.PHONY: notices
notices: ## Write the license and the third-party notices for an image into bin/
	mkdir -p bin && cp LICENSE bin/
	$(GO) run ./tools/release -notices bin/THIRD_PARTY_LICENSES.txt

# podman 4.3 ignores the default of PROGRAM when it decides which stages to build.
.PHONY: image
image: build notices ## Build the container image IMAGE with ENGINE, docker or podman
	$(if $(BASE),sh scripts/base '$(ENGINE)' '$(BASE)')
	$(ENGINE) build $(if $(findstring podman,$(ENGINE)),--format docker) --build-arg PROGRAM=bin $(IMAGEFLAGS) -t $(IMAGE) .

.PHONY: containers
containers: ## Run podman's image IMAGE, alone and as clusters; needs Linux and root
	YACRON2_IMAGE=$(IMAGE) sh scripts/containers $(GO) test -count=1 -v -parallel 1 -timeout 30m \
		$(RUN) '^TestImage|^TestComposeCluster$$|^TestComposeAcme$$|^TestComposeLarge$$' ./test/deploy

.PHONY: test-image
test-image: build notices ## Build the image of a release with this machine's agent, and run it; needs root, mmdebstrap and podman
	SOURCE_DATE_EPOCH=$(RELEASE_EPOCH) sh scripts/oci-image $(BIN) $$($(GO) env GOARCH) test bin $(BIN).oci.tar
	YACRON2_IMAGE=yacron2:test YACRON2_E2E_BINARY=$(abspath $(BIN)) sh scripts/containers sh -ec \
		'podman load -qi $(BIN).oci.tar; "$$@"' sh \
		$(GO) test -count=1 $(RUN) '^TestImageIsReadyForUse$$|^TestImageIsReplacedDuringARun$$|^TestImageInRecipe$$' ./test/deploy

##@ Static checks

.PHONY: lines
lines: ## Count the lines of Go that the binary links, without blanks and comments, by package
	@$(GO) list -deps -f '{{if and .Module .Module.Main}}{{.ImportPath}}{{range .GoFiles}} {{$$.Dir}}/{{.}}{{end}}{{end}}' . | \
		while read -r package files; do echo "$$(cat $$files | grep -cvE '^[[:space:]]*(//|$$)') $$package"; done | \
		sort -n | awk '{ print; sum += $$1 } END { print sum, "in all" }'

.PHONY: licenses
licenses: ## List the licenses of all linked modules
	@$(GO) run ./tools/release

bin/govulncheck: tools/vuln/go.mod tools/vuln/go.sum
	cd tools/vuln && $(GO) build -o ../../bin/govulncheck golang.org/x/vuln/cmd/govulncheck

.PHONY: vuln
vuln: bin/govulncheck ## Check for known vulnerabilities; needs access to the Go vulnerability database
	@sh scripts/vuln $(VULN_OFFLINE) bin/govulncheck $(PKGS)

bin/apidiff: tools/apidiff/go.mod tools/apidiff/go.sum
	cd tools/apidiff && $(GO) build -o ../../$@ golang.org/x/exp/cmd/apidiff

.PHONY: apidiff
apidiff: bin/apidiff ## Check that package api is compatible with PREVIOUS_RELEASE; needs the repository's history
	@sh scripts/apidiff '$(abspath $<)' $(PREVIOUS_RELEASE)

.PHONY: fmtcheck
fmtcheck: ## Check formatting
	@unformatted=$$(gofmt -l .) && test -z "$$unformatted" || \
		{ echo "not gofmt-ed: $$unformatted" >&2; exit 1; }

.PHONY: vet
vet: fmtcheck ## Check formatting, go vet, and that go.mod is tidy
	$(GO) vet $(PKGS)
	$(GO) mod tidy -diff

# The packages of the program. Most test harnesses do not compile for Windows.
PROGRAM := . ./agent/... ./api/... ./command/... ./election/... ./gossip/... ./lease/... ./scheduler/... \
	./ui/... ./internal/exposition ./internal/pki ./internal/version

.PHONY: cross
cross: cross-windows ## Type-check and vet everything for other systems, and the program for 32 bits
	GOOS=darwin bin/sourcevet $(PKGS)
	GOOS=freebsd bin/sourcevet $(PKGS)
	GOARCH=arm bin/sourcevet .

.PHONY: cross-windows
cross-windows: bin/sourcevet ## Type-check and vet the program for Windows, which differs most from Linux
	GOOS=windows $< $(PROGRAM) ./test/smoke

bin/sourcevet: tools/lint/go.mod tools/lint/sourcevet/main.go
	cd tools/lint && $(GO) build -o ../../$@ ./sourcevet

$(LINTER): tools/lint/go.mod tools/lint/go.sum
	cd tools/lint && $(GO) build -o ../../$(LINTER) github.com/golangci/golangci-lint/v2/cmd/golangci-lint

.PHONY: lint
lint: $(LINTER) ## Run the linter with .golangci.yml
	$(LINTER) run $(PKGS)

.PHONY: check
check: vet apidiff cross lint ui ## Import directions, vet, the stable API, other systems, lint and the dashboard's modules
	$(GO) test -count=1 imports_test.go

##@ The dashboard

.PHONY: uitools
uitools: ## Install the dashboard's checkers into tools/ui; needs Node.js and npm
	@command -v npm >/dev/null && exec $(MAKE) -s $(UITOOLS) || test "$$CI" != true && \
		echo 'there is no npm: the modules of the dashboard are not checked here'

$(UITOOLS): tools/ui/package.json tools/ui/package-lock.json
	cd tools/ui && npm ci

.PHONY: ui
ui: uitools ## Check the dashboard's types, style and imports, and run its unit tests
	@test ! -e $(UITOOLS) || exec $(MAKE) --no-print-directory uicheck

UISCRIPTS := ui/*.js 'ui/src/**/*.js' tools/site/theme/*.js
PRETTIER := tools/ui/node_modules/.bin/prettier --config tools/ui/prettier.json --log-level warn \
	--cache --cache-location tools/ui/node_modules/.prettier-cache \
	$(UISCRIPTS) tools/ui/*.js

.PHONY: uicheck
uicheck:
	node tools/ui/types.js --check
	$(PRETTIER) --check
	tools/ui/node_modules/.bin/tsc --project tools/ui
	tools/ui/node_modules/.bin/eslint --config tools/ui/eslint.config.js --max-warnings 0 $(UISCRIPTS)
	node tools/ui/bundle.js --check
	cd ui/src && node --test

.PHONY: uitypes
uitypes: $(UITOOLS) ## Generate ui/src/api/types.js from the OpenAPI description; needs Node.js and npm
	node tools/ui/types.js

.PHONY: bundle
bundle: uitypes ## Format the JavaScript and rebuild ui/bundle; needs Node.js and npm
	$(PRETTIER) --write
	node tools/ui/bundle.js

.PHONY: screenshots
screenshots: ## Take pictures of the dashboard into .cache, and update those of the website; needs chromium
	YACRON2_SCREENSHOTS=$(CURDIR)/.cache/screenshots $(GO) test -count=1 \
		$(RUN) '^TestScreenshots$$|^TestDayOfACluster$$|^TestChain$$|^TestStartForm$$|^TestHistory$$|^TestRunsPage$$|^TestPlanOfAJobIsDismissedAsShown$$' ./test/uitest
	for used in website/screenshots/*.png; do cp .cache/screenshots/$${used##*/} $$used; done

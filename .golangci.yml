version: "2"

run:
  timeout: 15m

linters:
  default: standard # errcheck, govet, ineffassign, staticcheck, unused
  enable:
    - bidichk
    - bodyclose
    - copyloopvar
    - depguard
    - durationcheck
    - errorlint
    - forbidigo
    - gochecknoinits
    - gosec
    - makezero
    - misspell
    - nilerr
    - nolintlint
    - reassign
    - revive
    - testifylint
  settings:
    depguard:
      # imports_test.go checks all import rules. These repeat the two strictest ones, so that
      # editors show violations.
      rules:
        election:
          list-mode: lax
          files: ["**/election/*.go", "!$test"]
          deny:
            - {pkg: "net", desc: "election must consist of pure functions"}
            - {pkg: "os", desc: "election must consist of pure functions"}
            - {pkg: "sync", desc: "election must consist of pure functions"}
            - {pkg: "context", desc: "election must consist of pure functions"}
            - {pkg: "log", desc: "election must consist of pure functions"}
            - {pkg: "math/rand", desc: "randomness is an argument"}
            - {pkg: "github.com", desc: "election imports only the standard library"}
        api:
          list-mode: lax
          files: ["**/api/*.go", "!$test"]
          deny:
            - {pkg: "github.com/yacron2/yacron2", desc: "api is for other programs too"}
    errcheck:
      # Their errors are sticky, and Flush is checked.
      exclude-functions: [(*bufio.Writer).Write, (*bufio.Writer).WriteByte, (*bufio.Writer).WriteRune, (*bufio.Writer).WriteString]
    errorlint:
      asserts: true
      comparison: true
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.Sleep$
          msg: wait for a condition, a timer or a context
        - pattern: ^(os\.Exit|log\.Fatal.*)$
          msg: return an error; only main programs exit
    gosec:
      excludes:
        - G104 # errcheck covers unchecked errors
        - G304 # file paths come from the operator, never from a request
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: exported
        - name: increment-decrement
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: unexported-return
        - name: var-declaration
    staticcheck:
      # Omit stylistic quick fixes, and the naming and comment rules that revive covers.
      checks: ["all", "-QF*", "-ST1000", "-ST1003", "-ST1016", "-ST1020", "-ST1021", "-ST1022"]
    testifylint:
      # The checks that find mistakes, or calls with a less helpful failure message.
      disable-all: true
      enable: [bool-compare, contains, error-is-as, error-nil, formatter, go-require, len, nil-compare, useless-assert]
  exclusions:
    # Unchecked errors of Close, Flush and printing to a terminal.
    presets: [std-error-handling]
    rules:
      # Tests may ignore errors that are irrelevant to them.
      - path: _test\.go
        linters: [bodyclose, durationcheck, errcheck, errorlint]
      # Test files are temporary and test secrets are fake.
      - path: _test\.go
        linters: [gosec]
      # Developer tools start compilers and agents, and write world-readable files.
      - path: ^(tools|test/lib/(browser|netcluster|realstore|smtptest|testutil|testcluster))/
        linters: [gosec]
        text: ^G(122|204|301|302|306|404|70[23])
      # G703, path traversal: a command opens the files that its own user names.
      - path: ^command/
        linters: [gosec]
        text: ^G703
      # G115, integer overflow: configuration files are at most 32 MiB, and etcd revisions are
      # never negative.
      - path: ^(agent/config|lease/etcd)/
        linters: [gosec]
        text: ^G115
      - path: (_test|(^|/)main)\.go$
        linters: [forbidigo]
        text: only main programs exit

formatters:
  enable: [gofmt]

package errortext

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// In each pair, the first message is from web1.example.org, and the second from db22.example.org.
func patterns(pair [2]string) (string, string) {
	return Pattern("web1.example.org", pair[0]), Pattern("db22.example.org", pair[1])
}

func TestSameErrors(t *testing.T) {
	for name, pair := range map[string][2]string{
		"host":                {"web1.example.org: disk is read-only", "db22.example.org: disk is read-only"},
		"short host name":     {"cannot write /srv/web1/dump.sql", "cannot write /srv/db22/dump.sql"},
		"host in a file name": {"cannot write web1_full.tar", "cannot write db22_full.tar"},
		"ISO time":            {"2031-03-01T12:00:07.412Z upload failed", "2031-03-02T09:41:55+01:00 upload failed"},
		"time after a level":  {"ERROR 2031-03-01 12:00:07,503 upload failed", "ERROR 2032-11-30 23:59:01,017 upload failed"},
		"output of date":      {"Sat Mar  1 11:59:07 AM UTC 2031: no backup", "Tue Apr 15 01:00:00 PM CEST 2031: no backup"},
		"syslog":              {"Mar  1 12:00:07 web1 backup[412]: failed", "Apr 15 01:00:00 db22 backup[98311]: failed"},
		"duration":            {"timed out after 1m30.5s", "timed out after 450ms"},
		"duration in words":   {"curl: (28) timed out after 503 milliseconds", "curl: (28) timed out after 30 seconds"},
		"size":                {"need 512 MiB, have 1.5 GiB", "need 2 GiB, have 404 bytes"},
		"short size":          {"error: 512M needed", "error: 1.2G needed"},
		"percentage":          {"disk is 97% full", "disk is 100% full"},
		"count":               {"skipped 1 file", "skipped 503 files"},
		"count after a label": {"error: 12 rows rejected", "error: 404 rows rejected"},
		"process":             {"line 4: 41872 Killed pg_dump", "line 4: 977 Killed pg_dump"},
		"small process ID":    {"locked by PID 412", "locked by PID 533"},
		"address":             {"dial tcp 10.0.0.5:443: connection refused", "dial tcp 10.0.12.117:443: connection refused"},
		"UUID":                {"request 3f2b8c1e-abcd-4e0f-9a77-0c5d1e2f3a4b failed", "request c0ffee00-12e4-4bbb-beef-abcdefabcdef failed"},
		"hash":                {"snapshot a1b2c3d is damaged", "snapshot 9e107d9d is damaged"},
		"request ID":          {"AccessDenied (request id: TX9K2M4QZ7PLW0RB)", "AccessDenied (request id: 8HJQWERTYUIOPASD)"},
		"order number":        {"cannot book ORD-10442 today", "cannot book ORD-977 today"},
		"pointer":             {"segfault at 0x7f3a9c001200", "segfault at 0xc000124000"},
		"mktemp":              {"cannot open /tmp/tmp.kQzXwPabcd/list", "cannot open /tmp/tmp.8Hs0aLmN3x/list"},
		"mktemp elsewhere":    {"cannot open /srv/tmp.abcdefghij", "cannot open /srv/tmp.Zx81kPq0Lm"},
		"Python's tempfile":   {"No such file: '/tmp/tmpab_cdxyz.csv'", "No such file: '/tmp/tmpq81kzp0w.csv'"},
		"rsync's file":        {`mkstemp "/data/.log.XyZaBq" failed`, `mkstemp "/data/.log.p0Qr7s" failed`},
		"pod":                 {"pod backup-28391234-x7k2p was evicted", "pod backup-28391299-bqzwt was evicted"},
		"dated file":          {"dump-20310301.sql.gz is empty", "dump-20310415.sql.gz is empty"},
		"numbered name":       {"shard7 is not ready", "shard12 is not ready"},
	} {
		a, b := patterns(pair)
		assert.Equal(t, a, b, name)
	}
}

func TestDifferentErrors(t *testing.T) {
	for name, pair := range map[string][2]string{
		"words":                {"No space left on device", "password has expired"},
		"file":                 {"/etc/passwd: Permission denied", "/etc/shadow: Permission denied"},
		"file below /tmp":      {"cannot open /tmp/tmp.kQzXwP/key", "cannot open /tmp/tmp.kQzXwP/list"},
		"error of a temp file": {"/tmp/x.1: Permission denied", "/tmp/x.1: Input/output error"},
		"exit code":            {"exited with code 1", "exited with code 137"},
		"exit status":          {"pg_dump: exit status 1", "pg_dump: exit status 2"},
		"signal":               {"ended by signal 9", "ended by signal 11"},
		"rsync":                {"rsync error (code 23) at main.c(1338)", "rsync error (code 24) at main.c(1338)"},
		"make":                 {"make: *** [all] Error 1", "make: *** [all] Error 2"},
		"curl":                 {"curl: (6) failed", "curl: (7) failed"},
		"curl's HTTP status":   {"The requested URL returned error: 404", "The requested URL returned error: 503"},
		"HTTP":                 {"HTTP 301 from the server", "HTTP 302 from the server"},
		"status line":          {"HTTP/1.1 401", "HTTP/1.1 500"},
		"bare status":          {"got 403 from https://example.org", "got 502 from https://example.org"},
		"status before a URL":  {"status 403 https://example.org", "status 502 https://example.org"},
		"status after a time":  {"12:00:07 403 upload failed", "12:00:07 502 upload failed"},
		"JSON":                 {`{"status_code":429}`, `{"status_code":500}`},
		"key and value":        {"failed rc=3", "failed rc=4"},
		"errno":                {"[Errno 13] failed", "[Errno 28] failed"},
		"MySQL":                {"ERROR 1045 (28000)", "ERROR 2002 (28000)"},
		"SQLSTATE":             {"SQLSTATE[23505]", "SQLSTATE[40P01]"},
		"Oracle":               {"ORA-01555: see the log", "ORA-00600: see the log"},
		"Windows":              {"error 0x80070005", "error 0x80070070"},
		"exception":            {"java.io.IOException", "java.io.EOFException"},
		"S3":                   {"s3.NoSuchKey", "s3.AccessDenied"},
		"program with a digit": {"e2fsck failed", "bzip2 failed"},
		"host inside a word":   {"web1x is down", "db22x is down"},
		"not Latin":            {"диск заполнен", "доступ запрещён"},
	} {
		a, b := patterns(pair)
		assert.NotEqual(t, a, b, name)
	}
}

func TestEveryLineCounts(t *testing.T) {
	assert.NotEqual(t, Pattern("", "disk full", "backup failed"), Pattern("", "bad password", "backup failed"))
}

func TestOrderAndRepetitionOfLinesAreIgnored(t *testing.T) {
	assert.Equal(t, Pattern("", "try 1 failed", "…", "try 2 failed", "no route"), Pattern("", "no route", "try 1 failed"))
}

package bundle

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

var (
	noon  = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	first = Statement{Cluster: "c", Version: 1, Content: Hash(nil), Note: "a <note>"}
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// signedByOpenSSH signs a text with ssh-keygen.
func signedByOpenSSH(t *testing.T, key, namespace, text string) api.Bundle {
	t.Helper()
	cmd := testutil.OpenSSH(t, "ssh-keygen", "-q", "-Y", "sign", "-n", namespace, "-f", key)
	cmd.Stdin = strings.NewReader(text)
	return api.Bundle{Statement: text, Signature: string(must(cmd.Output()))}
}

func TestSignaturesAreThoseOfOpenSSH(t *testing.T) {
	t.Parallel()
	for _, options := range [][]string{{"-t", "ed25519"}, {"-t", "ecdsa", "-b", "384"}, {"-t", "rsa", "-b", "2048"}} {
		key := testutil.SSHKey(t, "ann", options...)
		b := must(Sign(first, must(ssh.ParsePrivateKey(must(os.ReadFile(key)))), noon))
		signers, signature := filepath.Join(t.TempDir(), "signers"), filepath.Join(t.TempDir(), "signature")
		if err := errors.Join(os.WriteFile(signers, []byte("ann "+testutil.PublicKeys(t, key)), 0o600), os.WriteFile(signature, []byte(b.Signature), 0o600)); err != nil {
			t.Fatal(err)
		}
		verify := testutil.OpenSSH(t, "ssh-keygen", "-Y", "verify", "-n", "yacron2-apply", "-I", "ann", "-f", signers, "-s", signature)
		verify.Stdin = strings.NewReader(b.Statement)
		if out, err := verify.CombinedOutput(); err != nil {
			t.Errorf("%s: ssh-keygen rejects the signature: %v: %s", options, err, out)
		}

		s, err := Parse(signedByOpenSSH(t, key, "yacron2-apply", b.Statement))
		require.NoError(t, err, "%s: parsing the signature of ssh-keygen", options)
		keys, _ := config.ParseSigners("signers", []byte(testutil.PublicKeys(t, testutil.SSHKey(t, "bob"), key)))
		signer, ok := s.Among(keys)
		assert.True(t, ok, "%s: the key should be found among the signers", options)
		assert.Equal(t, "ann", signer.Name, "%s: signer", options)
		assert.Equal(t, first.Note, s.Note, "%s: note", options)
		assert.WithinDuration(t, noon.Add(10*time.Minute), s.Deadline, 0, "%s: deadline", options)
		if _, ok := s.Among(keys[:1]); ok {
			t.Errorf("%s: it is taken for a signature of another key", options)
		}
	}
}

func TestParseRejects(t *testing.T) {
	t.Parallel()
	key := testutil.SSHKey(t, "ann")
	good := must(Sign(first, must(ssh.ParsePrivateKey(must(os.ReadFile(key)))), noon))
	edited := func(old, text string) api.Bundle {
		return signedByOpenSSH(t, key, Namespace, strings.Replace(good.Statement, old, text, 1))
	}
	for want, b := range map[string]api.Bundle{
		"namespace does not match": signedByOpenSSH(t, key, "git", good.Statement),
		"did not verify":           {Statement: strings.Replace(good.Statement, `"version":1`, `"version":2`, 1), Signature: good.Signature},
		"invalid PEM":              {Statement: good.Statement},
		"16 KiB":                   {Statement: strings.Repeat(" ", 1<<20), Signature: good.Signature},
		"unknown field":            edited(`"note"`, `"only_on"`),
		"unexpected text":          edited("}", "}{}"),
		"or invalid field":         edited(first.Content, "../../x"),
		"previous":                 edited(`"version":1`, `"version":2`),
		"at most 10m":              edited("12:10:00", "12:10:01"),
		"500 characters":           edited(`"a `, `"`+strings.Repeat("x", 500)),
	} {
		if _, err := Parse(b); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func unpacked(archive []byte) (*config.Bundle, error) {
	return (&Signed{Statement: Statement{Version: 1, Content: Hash(archive)}}).Unpack(archive)
}

func TestArchiveAtItsLimits(t *testing.T) {
	t.Parallel()
	files := map[string][]byte{"ü/" + strings.Repeat("long/", 100) + "big": make([]byte, config.MaxBundleSize)}
	for i := len(files); i < config.MaxBundleFiles; i++ {
		files[fmt.Sprint(i)] = nil
	}
	archive := must(Pack(files))
	if b, err := unpacked(archive); err != nil || !maps.EqualFunc(b.Files, files, bytes.Equal) {
		t.Errorf("other files, or %v", err)
	}
	if _, err := (&Signed{Statement: first}).Unpack(archive); !errors.Is(err, ErrContent) {
		t.Errorf("another archive than the signed one: %v", err)
	}
	for name, text := range map[string][]byte{"1": {0}, "one more": nil} {
		more := maps.Clone(files)
		more[name] = text
		_, err := unpacked(must(Pack(more)))
		assert.ErrorIs(t, err, config.ErrBundleSize, "archive with the file %q", name)
	}
}

func archiveOf(headers ...tar.Header) []byte {
	var archive bytes.Buffer
	z := gzip.NewWriter(&archive)
	w := tar.NewWriter(z)
	for _, h := range headers {
		_ = w.WriteHeader(&h)
	}
	_, _ = w.Close(), z.Close()
	return archive.Bytes()
}

func TestUnpackRejects(t *testing.T) {
	t.Parallel()
	for _, headers := range [][]tar.Header{
		{{Name: "../a.yaml"}}, {{Name: "/a.yaml"}}, {{Name: `..\a.yaml`}}, {{Name: "a/../b.yaml"}}, {{Name: "a.yaml"}, {Name: "a.yaml"}},
		{{Name: "a.yaml", Typeflag: tar.TypeSymlink, Linkname: "b"}}, {{Name: "a.yaml", Size: 1 << 32}}, {{Name: "cut", Size: 5}},
	} {
		if _, err := unpacked(archiveOf(headers...)); err == nil {
			t.Errorf("%s is accepted", headers[0].Name)
		}
	}
}

func FuzzUnpack(f *testing.F) {
	f.Add(must(Pack(map[string][]byte{"a.yaml": []byte("jobs: []"), "b/c": nil})))
	f.Fuzz(func(t *testing.T, archive []byte) {
		files, _ := unpack(archive)
		for name := range files {
			if !fs.ValidPath(name) {
				t.Errorf("%q leaves the directory", name)
			}
		}
	})
}

func FuzzParse(f *testing.F) {
	good := must(Sign(first, must(ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))), noon))
	want := must(Parse(good)).Fingerprint()
	f.Add(good.Statement, good.Signature)
	f.Fuzz(func(t *testing.T, statement, signature string) {
		s, err := Parse(api.Bundle{Statement: statement, Signature: signature})
		accepted := err == nil && s.Fingerprint() == want
		if accepted && statement != good.Statement {
			t.Errorf("Parse accepts %q, which the key has not signed", statement)
		}
	})
}

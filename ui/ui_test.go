package ui

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestWeight(t *testing.T) {
	atOpening := slices.DeleteFunc(Names(), func(name string) bool { return name == onDemand })
	for name, tt := range map[string]struct {
		files               []string
		maxPlain, maxPacked int // bytes of these files together
	}{
		"at opening": {atOpening, 250_000, 85_000},
		"on demand":  {[]string{onDemand}, 65_000, 25_000},
	} {
		t.Run(name, func(t *testing.T) {
			var plain, packed int
			for _, file := range tt.files {
				plain += len(site[file]().plain)
				packed += len(site[file]().packed)
			}
			t.Logf("%d bytes, %d in gzip", plain, packed)
			if plain > tt.maxPlain || packed > tt.maxPacked {
				t.Errorf("want at most %d bytes, and %d in gzip", tt.maxPlain, tt.maxPacked)
			}
		})
	}
}

// bundleSources lists the modules and style sheets, sorted as in tools/ui/bundle.js.
func bundleSources(t *testing.T) []string {
	t.Helper()
	var names []string
	err := fs.WalkDir(os.DirFS("."), "src", func(name string, _ fs.DirEntry, err error) error {
		isSource := slices.Contains([]string{".js", ".css"}, path.Ext(name))
		isTestOrTypes := strings.Contains(name, ".test") || name == "src/api/types.js"
		if isSource && !isTestOrTypes {
			names = append(names, name)
		}
		return err
	})
	require.NoError(t, err)
	slices.Sort(names)
	return names
}

// The bundle starts with a digest of its sources, so this check needs no Node.js.
func TestBundleIsCurrent(t *testing.T) {
	digest := sha256.New()
	for _, name := range bundleSources(t) {
		source, err := os.ReadFile(name)
		require.NoError(t, err)
		digest.Write(source)
	}
	for _, name := range []string{"app.js", "app.css", onDemand} {
		if !bytes.Contains(site[name]().plain, hex.AppendEncode(nil, digest.Sum(nil)[:8])) {
			t.Errorf(`bundle/%s is out of date: run "make bundle"`, name)
		}
	}
}

var contentTypes = map[string]string{
	".html": "text/html; charset=utf-8",
	".js":   "text/javascript; charset=utf-8",
	".css":  "text/css; charset=utf-8",
	".svg":  "image/svg+xml; charset=utf-8",
}

// The page loads every file, by a relative path so that it works behind a proxy, and nothing
// from another host.
func TestReferences(t *testing.T) {
	for _, name := range Names() {
		inPage := bytes.Contains(site[Index]().plain, []byte(`="ui/`+name+`"`))
		imported := bytes.Contains(site["app.js"]().plain, []byte(`import("./`+name+`")`))
		if name != Index {
			assert.True(t, inPage || imported, "the page or app.js should load %s", name)
		}
		data := site[name]().plain
		for _, url := range regexp.MustCompile(`https?://[^\s"'`+"`"+`)]+`).FindAllString(string(data), -1) {
			if url != "http://www.w3.org/2000/svg" { // the name of a kind of elements; nobody fetches it
				t.Errorf("%s has the URL %s", name, url)
			}
		}
	}
}

// The policy of the page would stop what is inside it.
func TestNothingInline(t *testing.T) {
	data, err := files.ReadFile(Index)
	if err != nil {
		t.Fatal(err)
	}
	for _, pattern := range []string{`(?i)<style`, `(?i)\sstyle=`, `(?i)\son[a-z]+=`, `(?is)<script[^>]*>\s*[^<\s]`, `(?i)javascript:`, `(?i)<base`, `(?i)<iframe`} {
		if found := regexp.MustCompile(pattern).Find(data); found != nil {
			t.Errorf("%s has %q", Index, found)
		}
	}
}

// get asks the site for a file.
func get(method, name string, header http.Header, override func(http.Header)) *http.Response {
	r := httptest.NewRequest(method, "/ui/"+name, nil)
	maps.Copy(r.Header, header)
	w := httptest.NewRecorder()
	Serve(w, r, name, override)
	return w.Result()
}

func unchanged(http.Header) {}

func TestServe(t *testing.T) {
	for _, name := range Names() {
		want, err := files.ReadFile(name)
		if err != nil {
			want, err = files.ReadFile("bundle/" + name)
		}
		if err != nil {
			t.Fatal(err)
		}
		plain := get(http.MethodGet, name, nil, unchanged)
		packed := get(http.MethodGet, name, http.Header{"Accept-Encoding": {"br, gzip;q=0.5"}}, unchanged)
		for _, resp := range []*http.Response{plain, packed} {
			body, err := io.ReadAll(resp.Body)
			if err != nil {
				t.Fatal(err)
			}
			if got := resp.Header.Get("Content-Length"); got != strconv.Itoa(len(body)) {
				t.Errorf("%s: Content-Length %s of %d bytes", name, got, len(body))
			}
			if resp.Header.Get("Content-Encoding") == "gzip" {
				r, err := gzip.NewReader(bytes.NewReader(body))
				if err != nil {
					t.Fatal(err)
				}
				if body, err = io.ReadAll(r); err != nil {
					t.Fatal(err)
				}
			}
			if resp.StatusCode != http.StatusOK || !bytes.Equal(body, want) {
				t.Errorf("%s: status %d, %d bytes", name, resp.StatusCode, len(body))
			}
			if got := resp.Header.Get("Content-Type"); got != contentTypes[path.Ext(name)] {
				t.Errorf("%s: Content-Type %q", name, got)
			}
			for key, value := range map[string]string{
				"Content-Security-Policy": policy, "X-Content-Type-Options": "nosniff", "X-Frame-Options": "DENY",
				"Referrer-Policy": "no-referrer", "Cache-Control": "no-cache", "Vary": "Accept-Encoding",
			} {
				if got := resp.Header.Get(key); got != value {
					t.Errorf("%s: %s: %q, want %q", name, key, got, value)
				}
			}
		}
		assert.Equal(t, "gzip", packed.Header.Get("Content-Encoding"), "encoding of the compressed %s", name)
		assert.Empty(t, plain.Header.Get("Content-Encoding"), "encoding of the plain %s", name)
		plainTag, packedTag := plain.Header.Get("ETag"), packed.Header.Get("ETag")
		assert.NotEmpty(t, plainTag, "ETag of the plain %s", name)
		assert.NotEmpty(t, packedTag, "ETag of the compressed %s", name)
		assert.NotEqual(t, plainTag, packedTag, "each encoding of %s should have its own ETag", name)
	}
}

func TestPolicy(t *testing.T) {
	for _, forbidden := range []string{"unsafe-inline", "unsafe-eval", "*", "http:", "https:", "blob:"} {
		if strings.Contains(policy, forbidden) {
			t.Errorf("the policy has %s", forbidden)
		}
	}
	for _, needed := range []string{"default-src 'none'", "script-src 'self';", "style-src 'self';", "connect-src 'self';", "frame-ancestors 'none'"} {
		if !strings.Contains(policy, needed) {
			t.Errorf("the policy has no %s", needed)
		}
	}
}

func TestServeAgain(t *testing.T) {
	tag := get(http.MethodGet, Index, nil, unchanged).Header.Get("ETag")
	packed := get(http.MethodGet, Index, http.Header{"Accept-Encoding": {"gzip"}}, unchanged).Header.Get("ETag")
	for name, tt := range map[string]struct {
		known, accept string
		status        int
	}{
		"the same":              {tag, "", 304},
		"the same, as weak":     {"W/" + tag, "", 304},
		"one of several":        {`"x", ` + tag, "", 304},
		"any":                   {"*", "", 304},
		"another":               {`"x"`, "", 200},
		"part of it":            {tag[:5], "", 200},
		"packed":                {packed, "gzip", 304},
		"packed, wanted plain":  {packed, "", 200},
		"plain, wanted packed":  {tag, "gzip", 200},
		"packed is not wanted":  {tag, "gzip;q=0", 304},
		"packed is not for all": {tag, "identity", 304},
	} {
		t.Run(name, func(t *testing.T) {
			header := http.Header{"If-None-Match": {tt.known}}
			if tt.accept != "" {
				header.Set("Accept-Encoding", tt.accept)
			}
			resp := get(http.MethodGet, Index, header, unchanged)
			body, err := io.ReadAll(resp.Body)
			if err != nil {
				t.Fatal(err)
			}
			assert.Equal(t, tt.status, resp.StatusCode, "status")
			assert.NotEmpty(t, resp.Header.Get("ETag"), "ETag")
			assert.NotEmpty(t, resp.Header.Get("Content-Security-Policy"), "Content-Security-Policy")
			if tt.status == http.StatusNotModified {
				assert.Empty(t, body, "body")
				assert.Empty(t, resp.Header.Get("Content-Type"), "Content-Type of a response without a body")
				assert.Empty(t, resp.Header.Get("Content-Encoding"), "Content-Encoding of a response without a body")
			} else {
				assert.NotEmpty(t, body, "body")
			}
		})
	}
}

// What guards the page may be replaced, what describes the body not.
func TestServeOverride(t *testing.T) {
	resp := get(http.MethodGet, Index, nil, func(h http.Header) {
		h.Set("X-Frame-Options", "SAMEORIGIN")
		h.Set("Content-Type", "text/plain")
		h.Set("Content-Encoding", "br")
		h.Set("Content-Length", "5")
		h.Set("Etag", `"x"`)
	})
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	h := resp.Header
	assert.Equal(t, "SAMEORIGIN", h.Get("X-Frame-Options"), "X-Frame-Options")
	assert.Equal(t, contentTypes[".html"], h.Get("Content-Type"), "Content-Type")
	assert.Empty(t, h.Get("Content-Encoding"), "Content-Encoding")
	assert.Equal(t, strconv.Itoa(len(body)), h.Get("Content-Length"), "Content-Length")
	assert.NotEqual(t, `"x"`, h.Get("ETag"), "the override should not replace the ETag")
}

func TestServeOnlyKnownNames(t *testing.T) {
	for name, want := range map[string]bool{Index: true, "ui.go": false, "": false, ".": false, "../ui.go": false, "INDEX.HTML": false} {
		served := Serve(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil), name, unchanged)
		assert.Equal(t, want, served, "whether %q is served", name)
	}
}

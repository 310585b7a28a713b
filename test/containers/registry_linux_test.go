package containers

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

const registryUser, registryPassword = "reader", "registry-password"

var registryAuth = base64.URLEncoding.EncodeToString(fmt.Appendf(nil, `{"username": %q, "password": %q}`, registryUser, registryPassword))

// registry serves images to a user with a password.
type registry struct {
	address   string
	resources map[string][]byte // by the path of their URL
}

func (r *registry) image(name string) string { return r.address + "/" + name }

func startRegistry(tb testing.TB) *registry {
	r := &registry{resources: map[string][]byte{"/v2/": nil}}
	busybox := testutil.Program(tb, "busybox", "busybox")
	r.add(tb, "busybox", busybox, "")
	r.add(tb, "private", busybox, "")
	r.add(tb, "dash", testutil.Program(tb, "dash", "dash"), "")
	r.add(tb, "program", "", `, "Entrypoint": ["echo", "entrypoint"], "Cmd": ["own command"]`)
	server := httptest.NewServer(r)
	tb.Cleanup(server.Close)
	r.address = server.Listener.Addr().String()
	return r
}

const manifestType = "application/vnd.docker.distribution.manifest.v2+json"

func (r *registry) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	if user, password, _ := q.BasicAuth(); user != registryUser || password != registryPassword {
		w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	body, found := r.resources[q.URL.Path]
	if !found {
		http.NotFound(w, q)
		return
	}
	if strings.Contains(q.URL.Path, "/manifests/") {
		w.Header().Set("Content-Type", manifestType)
	}
	w.Header().Set("Docker-Content-Digest", digest(body))
	w.Header().Set("Content-Length", fmt.Sprint(len(body)))
	w.Write(body)
}

func digest(data []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(data)) }

// add serves an image of BusyBox, with the given program as /bin/sh, or without a shell. settings are further JSON fields.
func (r *registry) add(tb testing.TB, name, shell, settings string) {
	files := rootFiles(tb, shell)
	var layer bytes.Buffer
	compressor, _ := gzip.NewWriterLevel(&layer, gzip.NoCompression)
	compressor.Write(files)
	require.NoError(tb, compressor.Close())
	config := fmt.Appendf(nil, `{"os": "linux", "architecture": %q, "config": {"Env": ["PATH=/bin:/of/image", "IMAGE=%s"]%s},
		"rootfs": {"type": "layers", "diff_ids": [%q]}}`, runtime.GOARCH, name, settings, digest(files))
	manifest := fmt.Appendf(nil, `{"schemaVersion": 2, "mediaType": %q,
		"config": {"mediaType": "application/vnd.docker.container.image.v1+json", "size": %d, "digest": %q},
		"layers": [{"mediaType": "application/vnd.docker.image.rootfs.diff.tar.gzip", "size": %d, "digest": %q}]}`,
		manifestType, len(config), digest(config), layer.Len(), digest(layer.Bytes()))
	base := "/v2/" + name
	r.resources[base+"/blobs/"+digest(config)] = config
	r.resources[base+"/blobs/"+digest(layer.Bytes())] = layer.Bytes()
	r.resources[base+"/manifests/latest"] = manifest
	r.resources[base+"/manifests/"+digest(manifest)] = manifest
}

// rootFiles returns the tar archive of an image.
func rootFiles(tb testing.TB, shell string) []byte {
	busybox := testutil.Program(tb, "busybox", "busybox")
	sources := map[string]string{"bin/busybox": busybox}
	if shell != "" {
		sources["bin/sh"] = shell
	}
	libraries, _ := exec.Command("ldd", busybox, shell).Output() // A static program has none.
	for _, match := range regexp.MustCompile(`/(\S+) \(0x`).FindAllStringSubmatch(string(libraries), -1) {
		sources[match[1]] = "/" + match[1]
	}

	var archive bytes.Buffer
	w, dirs := tar.NewWriter(&archive), map[string]bool{}
	for name, source := range sources {
		for i, c := range name { // Docker would create missing directories for root only.
			if c == '/' && !dirs[name[:i]] {
				dirs[name[:i]] = true
				require.NoError(tb, w.WriteHeader(&tar.Header{Name: name[:i], Typeflag: tar.TypeDir, Mode: 0o755}))
			}
		}
		content, err := os.ReadFile(source)
		require.NoError(tb, err)
		require.NoError(tb, w.WriteHeader(&tar.Header{Name: name, Mode: 0o755, Size: int64(len(content))}))
		w.Write(content)
	}
	for name := range strings.FieldsSeq("cat dd echo env false find head id mv rm setsid sleep tail touch yes") {
		require.NoError(tb, w.WriteHeader(&tar.Header{Name: "bin/" + name, Typeflag: tar.TypeSymlink, Linkname: "busybox"}))
	}
	require.NoError(tb, w.Close())
	return archive.Bytes()
}

package safefile

import (
	"encoding/binary"
	"errors"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Root follows a link exactly if the kernel lets the owner of the link read the file.
func TestLinkRuleAgreesWithTheKernelOnACLs(t *testing.T) {
	testutil.Root(t)
	const owner, aclOwner, aclMask, aclOthers = 1, 0x01, 0x10, 0x20
	account, err := user.LookupId(strconv.Itoa(owner))
	testutil.Must(t, err)
	number, err := strconv.Atoi(account.Gid)
	testutil.Must(t, err)
	group := uint32(number)

	for name, c := range map[string]struct {
		named        []aclEntry
		mask, others uint16
		readable     bool
	}{
		"user":              {[]aclEntry{{aclUser, 5, owner}}, 5, 0, true},
		"group":             {[]aclEntry{{aclGroup, 5, group}}, 5, 0, true},
		"others":            {[]aclEntry{{aclUser, 0, owner + 1}}, 5, 5, true},
		"different user":    {[]aclEntry{{aclUser, 5, owner + 1}}, 5, 0, false},
		"masked":            {[]aclEntry{{aclUser, 5, owner}}, 2, 0, false},
		"denied group":      {[]aclEntry{{aclGroup, 0, group}}, 5, 5, false},
		"user before group": {[]aclEntry{{aclUser, 0, owner}, {aclGroup, 5, group}}, 5, 5, false},
	} {
		acl := append(c.named, aclEntry{aclOwner, 7, 0}, aclEntry{aclOwningGroup, 0, 0}, aclEntry{aclMask, c.mask, 0}, aclEntry{aclOthers, c.others, 0})
		slices.SortFunc(acl, func(a, b aclEntry) int { return int(a.Tag) - int(b.Tag) })
		data, err := binary.Append([]byte{2, 0, 0, 0}, binary.LittleEndian, acl)
		testutil.Must(t, err)

		for _, target := range []string{"release", "release/file"} {
			dir := t.TempDir()
			t.Chdir(dir)
			testutil.Must(t, errors.Join(os.Mkdir("release", 0), os.WriteFile("release/file", nil, 0)))
			for _, path := range []string{filepath.Dir(dir), dir, "release", "release/file"} {
				testutil.Must(t, os.Chmod(path, 0o755))
			}
			testutil.Must(t, errors.Join(os.Symlink("release", "current"), os.Lchown("current", owner, number)))
			if err := unix.Setxattr(target, aclAttribute, data, 0); err != nil {
				testutil.Missing(t, "a file system with ACLs: "+err.Error())
			}

			cat := exec.Command("cat", "current/file")
			cat.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: owner, Gid: group}}
			kernel := cat.Run()
			file, err := OpenReadable("current/file")
			file.Close()
			if (err == nil) != c.readable || (kernel == nil) != c.readable {
				t.Errorf("%s, on %s: root gets %v, and the owner %v", name, target, err, kernel)
			}
		}
	}
}

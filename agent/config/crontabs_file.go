package config

import (
	"bytes"
	"io"
	"io/fs"
	"os"
	"strconv"
)

// Limits of one crontab, so that an account cannot fill the agent's memory. Debian's cron
// reads as many lines.
const (
	crontabMaxSize  = 4 << 20 // bytes
	crontabMaxLines = 10_000
	// crontabMaxInherited limits the variables of all entries together, because each has its own copy.
	crontabMaxInherited = 200_000
)

// crontabRefusal is the reason for rejecting a crontab, with a fix.
type crontabRefusal struct{ message, hint string }

func (r *crontabRefusal) Error() string { return r.message }

// readOwned reads a crontab after checking its owner and mode. It must belong to root, the agent's
// account or, for a user crontab, that user.
func readOwned(path string, account *uint32) ([]byte, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return nil, err
	}
	if info.Mode().Type() == fs.ModeSymlink {
		if account != nil {
			return nil, &crontabRefusal{"a user crontab must not be a symbolic link", "install it with the crontab command"}
		}
		if err := checkOwner(path, info, nil, "this link"); err != nil {
			return nil, err
		}
		if info, err = os.Stat(path); err != nil {
			return nil, err
		}
	}
	if !info.Mode().IsRegular() { // opening a pipe or a device can block or change it
		return nil, &crontabRefusal{"this is not a regular file", "remove it"}
	}
	f, err := openCrontab(path, account == nil)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err = f.Stat(); err != nil {
		return nil, err
	}
	switch links := linkCount(info); {
	case !info.Mode().IsRegular():
		return nil, &crontabRefusal{"this is not a regular file", "remove it"}
	case info.Mode().Perm()&0o022 != 0:
		return nil, &crontabRefusal{"other accounts can write this file", "chmod go-w " + path}
	case links > 1:
		return nil, &crontabRefusal{"this file has " + strconv.FormatUint(links, 10) + " hard links, and one of them may belong to another user", "replace it with a copy"}
	}
	if err := checkOwner(path, info, account, "this file"); err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(f, crontabMaxSize+1))
	switch {
	case err != nil:
		return nil, err
	case len(text) > crontabMaxSize:
		return nil, &crontabRefusal{"a crontab can have at most 4 MiB", ""}
	case bytes.Count(text, []byte("\n")) > crontabMaxLines:
		return nil, &crontabRefusal{"a crontab can have at most 10000 lines", ""}
	}
	return text, nil
}

// checkOwner accepts root, the agent's account and, if it is given, the crontab's account.
func checkOwner(path string, info fs.FileInfo, account *uint32, what string) error {
	owner, known := FileOwner(info)
	if !known || owner == 0 || int64(owner) == int64(os.Geteuid()) || account != nil && owner == *account {
		return nil
	}
	should, option := "root", ""
	if account != nil {
		should = strconv.FormatUint(uint64(*account), 10)
	}
	if info.Mode().Type() == fs.ModeSymlink {
		option = "-h "
	}
	return &crontabRefusal{what + " belongs to the account " + strconv.FormatUint(uint64(owner), 10) + ", which is not an allowed owner",
		"chown " + option + should + " " + path}
}

package config

import (
	"errors"
	"net/netip"
	"strconv"
	"strings"
)

// splitHostPort splits host:port strictly: a host, a port of 1 to 65535 in digits,
// and brackets around an IPv6 address. It returns the host without brackets.
func splitHostPort(s string) (host string, port int, err error) {
	const want = "write host:port"
	i := strings.LastIndexByte(s, ':')
	switch {
	case strings.Contains(s, "://"):
		return "", 0, errors.New("unexpected URL: " + want)
	case i < 0:
		return "", 0, errors.New("missing port: " + want)
	case strings.HasPrefix(s, "["):
		end := strings.IndexByte(s, ']')
		if end < 0 || end != i-1 {
			return "", 0, errors.New("misplaced brackets: write [address]:port")
		}
		host = s[1:end]
		if addr, err := netip.ParseAddr(host); err != nil || !addr.Is6() {
			return "", 0, errors.New("invalid IPv6 address in brackets")
		}
	default:
		host = s[:i]
		if strings.ContainsRune(host, ':') {
			return "", 0, errors.New("an IPv6 address needs brackets: write [address]:port")
		}
		if strings.ContainsAny(host, "[]/ \t@") {
			return "", 0, errors.New("invalid host: " + want)
		}
	}
	if host == "" {
		return "", 0, errors.New("missing host: " + want)
	}
	port, err = parsePort(s[i+1:])
	return host, port, err
}

func parsePort(s string) (int, error) {
	port, err := strconv.ParseUint(s, 10, 16)
	if err != nil || port == 0 {
		return 0, errors.New("the port must be a number from 1 to 65535")
	}
	return int(port), nil
}

// quoteURL returns an address for messages, with the user info of a URL masked.
func quoteURL(address string) string {
	return quote(withoutLogin(address))
}

// isLoopback reports whether a host is a literal loopback address.
func isLoopback(host string) bool {
	addr, err := netip.ParseAddr(host)
	return err == nil && addr.Unmap().IsLoopback()
}

// withoutLogin masks the user and password of a URL.
func withoutLogin(url string) string { return urlUserInfo().ReplaceAllString(url, "://***@") }

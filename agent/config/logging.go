package config

import (
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
)

// readLogging reads logLevel, logFormat and the logging section, which may be a Python dictConfig.
func readLogging(d *decoder, top *tree.Node) Logging {
	out := Logging{Stream: "stderr"}
	s := top.Get("logging")
	d.decode(top, fileKeys, "", &out)
	for _, short := range []string{"logLevel", "logFormat"} {
		key := strings.ToLower(strings.TrimPrefix(short, "log"))
		if n, own := top.Get(short), s.Get(key); n.Is(tree.Scalar) && own != nil {
			d.Fail(own.Pos, "logging."+key, "logging."+key+" and "+tree.Spell(n, short)+" are both set, the other one is in "+fileLine(n.Pos), "keep one of the two")
		}
	}
	if v := s.Get("version"); v != nil {
		out.dictConfig(d, s, v, top.Get("logLevel") != nil)
		return out
	}
	for _, key := range []string{"incremental", "disable_existing_loggers", "formatters", "filters", "handlers", "loggers", "root"} {
		if n := s.Get(key); n != nil {
			d.Warn(n.Pos, "logging."+key, "logging."+key+" is part of a Python logging configuration and has no effect without version: 1", "use level, format, file and rotation")
		}
	}
	d.overlay(s, loggingKeys, "logging.", &out)
	if n := s.Get("stream"); n != nil && out.File != "" {
		d.Warn(n.Pos, "logging.stream", "logging.stream has no effect with logging.file", "keep one of the two")
	}
	if n := s.Get("rotation"); n.Is(tree.Mapping) {
		if out.File == "" {
			d.Warn(n.Pos, "logging.rotation", "logging.rotation has no effect without logging.file", "")
		}
		rotation := struct{ MaxSizeMB, MaxFiles int }{MaxFiles: 5}
		d.overlay(n, loggingKeys.key("rotation"), "logging.rotation.", &rotation)
		out.MaxSize, out.MaxFiles = int64(rotation.MaxSizeMB)<<20, rotation.MaxFiles
	}
	return out
}

// pythonLevels maps the level names of Python's logging.
var pythonLevels = map[string]string{
	"NOTSET": "trace", "DEBUG": "debug", "INFO": "info", "WARNING": "warn", "WARN": "warn", "ERROR": "error", "CRITICAL": "error", "FATAL": "error",
}

// dictConfig applies the level and handlers of the root and yacron2 loggers, and warns about the rest.
func (out *Logging) dictConfig(d *decoder, s, version *tree.Node, levelSet bool) {
	const key = "logging"
	if version.Text != "1" {
		d.Fail(version.Pos, key+".version", "logging.version must be 1, not "+diag.Quote(version.Text), "")
	}
	for _, own := range []string{"level", "format", "file", "stream", "rotation"} {
		if n := s.Get(own); n != nil {
			d.Warn(n.Pos, key+"."+own, key+"."+own+" has no effect with version: 1", "remove version and the keys of the Python configuration")
		}
	}
	used := map[string]bool{}
	loggers := s.Get("loggers")
	for _, logger := range []*tree.Node{s.Get("root"), loggers.Get("yacron2")} {
		if n := logger.Get("level"); n != nil && !levelSet {
			if level := pythonLevels[strings.ToUpper(n.Text)]; level != "" {
				out.Level = level
			} else {
				d.Warn(n.Pos, key, "unknown level "+diag.Quote(n.Text)+" is ignored", "")
			}
		}
		for _, item := range logger.Get("handlers").Elements() {
			used[item.Text] = true
			if s.Get("handlers").Get(item.Text) == nil {
				d.Warn(item.Pos, key, "unknown handler "+diag.Quote(item.Text), "")
			}
		}
	}
	taken := ""
	for _, e := range s.Get("handlers").Members() {
		switch {
		case !used[e.Key]:
			d.Warn(e.Pos, key+".handlers."+e.Key, "the handler "+diag.Quote(e.Key)+" is not used by the logger root or yacron2", "")
		case taken != "":
			d.Warn(e.Pos, key+".handlers."+e.Key, "only one handler is supported: the handler "+diag.Quote(taken)+" is used, "+diag.Quote(e.Key)+" is not", "")
		case out.handler(d, e):
			taken = e.Key
		}
	}
	for _, rest := range []string{"formatters", "filters"} {
		if n := s.Get(rest); n != nil {
			d.Warn(n.Pos, key+"."+rest, key+"."+rest+" of a Python logging configuration are not supported", "choose between the formats text and json with logFormat")
		}
	}
	for _, e := range loggers.Members() {
		if e.Key != "yacron2" {
			d.Warn(e.Pos, key+".loggers."+e.Key, "the logger "+diag.Quote(e.Key)+" is not supported", "")
		}
	}
	d.Warn(version.Pos, key+".version", "a Python logging configuration is only partly supported", "use level, format, file and rotation")
}

// handler applies one handler of a dictConfig and reports whether it is supported.
func (out *Logging) handler(d *decoder, e tree.Entry) bool {
	h := e.Value
	class := h.Str("class")
	switch class {
	case "logging.StreamHandler":
		if strings.HasSuffix(h.Str("stream"), "stdout") {
			out.Stream = "stdout"
		}
	case "logging.FileHandler", "logging.handlers.RotatingFileHandler", "logging.handlers.WatchedFileHandler":
		out.File = h.Str("filename")
		if out.File == "" {
			d.Warn(e.Pos, "logging.handlers."+e.Key, "the handler "+diag.Quote(e.Key)+" has no filename", "")
			return false
		}
		if v, ok := intOf(h.Get("maxBytes")); ok && v > 0 {
			out.MaxSize, out.MaxFiles = int64(v), 1
			if n, ok := intOf(h.Get("backupCount")); ok && n > 0 {
				out.MaxFiles = n
			}
		}
	default:
		d.Warn(e.Pos, "logging.handlers."+e.Key, "the handler class "+diag.Quote(class)+" is not supported", "stream, file and rotating file handlers are supported")
		return false
	}
	return true
}

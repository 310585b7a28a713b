package config

import "strings"

// readLogging reads logLevel, logFormat and the logging section, which may be a Python dictConfig.
func readLogging(d *decoder, top *node) Logging {
	out := Logging{Stream: "stderr"}
	s := top.get("logging")
	d.decode(top, fileKeys, "", &out)
	for _, short := range []string{"logLevel", "logFormat"} {
		key := strings.ToLower(strings.TrimPrefix(short, "log"))
		if n, own := top.get(short), s.get(key); n.is(scalar) && own != nil {
			d.fail(own.pos, "logging."+key, "logging."+key+" and "+spell(n, short)+" are both set, the other one is in "+fileLine(n.pos), "keep one of the two")
		}
	}
	if v := s.get("version"); v != nil {
		out.dictConfig(d, s, v, top.get("logLevel") != nil)
		return out
	}
	for _, key := range []string{"incremental", "disable_existing_loggers", "formatters", "filters", "handlers", "loggers", "root"} {
		if n := s.get(key); n != nil {
			d.warn(n.pos, "logging."+key, "logging."+key+" is part of a Python logging configuration and has no effect without version: 1", "use level, format, file and rotation")
		}
	}
	d.overlay(s, loggingKeys, "logging.", &out)
	if n := s.get("stream"); n != nil && out.File != "" {
		d.warn(n.pos, "logging.stream", "logging.stream has no effect with logging.file", "keep one of the two")
	}
	if n := s.get("rotation"); n.is(mapping) {
		if out.File == "" {
			d.warn(n.pos, "logging.rotation", "logging.rotation has no effect without logging.file", "")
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
func (out *Logging) dictConfig(d *decoder, s, version *node, levelSet bool) {
	const key = "logging"
	if version.text != "1" {
		d.fail(version.pos, key+".version", "logging.version must be 1, not "+quote(version.text), "")
	}
	for _, own := range []string{"level", "format", "file", "stream", "rotation"} {
		if n := s.get(own); n != nil {
			d.warn(n.pos, key+"."+own, key+"."+own+" has no effect with version: 1", "remove version and the keys of the Python configuration")
		}
	}
	used := map[string]bool{}
	loggers := s.get("loggers")
	for _, logger := range []*node{s.get("root"), loggers.get("yacron2")} {
		if n := logger.get("level"); n != nil && !levelSet {
			if level := pythonLevels[strings.ToUpper(n.text)]; level != "" {
				out.Level = level
			} else {
				d.warn(n.pos, key, "unknown level "+quote(n.text)+" is ignored", "")
			}
		}
		for _, item := range logger.get("handlers").elements() {
			used[item.text] = true
			if s.get("handlers").get(item.text) == nil {
				d.warn(item.pos, key, "unknown handler "+quote(item.text), "")
			}
		}
	}
	taken := ""
	for _, e := range s.get("handlers").members() {
		switch {
		case !used[e.key]:
			d.warn(e.pos, key+".handlers."+e.key, "the handler "+quote(e.key)+" is not used by the logger root or yacron2", "")
		case taken != "":
			d.warn(e.pos, key+".handlers."+e.key, "only one handler is supported: the handler "+quote(taken)+" is used, "+quote(e.key)+" is not", "")
		case out.handler(d, e):
			taken = e.key
		}
	}
	for _, rest := range []string{"formatters", "filters"} {
		if n := s.get(rest); n != nil {
			d.warn(n.pos, key+"."+rest, key+"."+rest+" of a Python logging configuration are not supported", "choose between the formats text and json with logFormat")
		}
	}
	for _, e := range loggers.members() {
		if e.key != "yacron2" {
			d.warn(e.pos, key+".loggers."+e.key, "the logger "+quote(e.key)+" is not supported", "")
		}
	}
	d.warn(version.pos, key+".version", "a Python logging configuration is only partly supported", "use level, format, file and rotation")
}

// handler applies one handler of a dictConfig and reports whether it is supported.
func (out *Logging) handler(d *decoder, e entry) bool {
	h := e.value
	class := h.str("class")
	switch class {
	case "logging.StreamHandler":
		if strings.HasSuffix(h.str("stream"), "stdout") {
			out.Stream = "stdout"
		}
	case "logging.FileHandler", "logging.handlers.RotatingFileHandler", "logging.handlers.WatchedFileHandler":
		out.File = h.str("filename")
		if out.File == "" {
			d.warn(e.pos, "logging.handlers."+e.key, "the handler "+quote(e.key)+" has no filename", "")
			return false
		}
		if v, ok := intOf(h.get("maxBytes")); ok && v > 0 {
			out.MaxSize, out.MaxFiles = int64(v), 1
			if n, ok := intOf(h.get("backupCount")); ok && n > 0 {
				out.MaxFiles = n
			}
		}
	default:
		d.warn(e.pos, "logging.handlers."+e.key, "the handler class "+quote(class)+" is not supported", "stream, file and rotating file handlers are supported")
		return false
	}
	return true
}

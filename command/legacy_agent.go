package command

import (
	"errors"
	"net/http"
	"strings"

	"github.com/yacron2/yacron2/api"
)

// legacyHasRun recognises api.CodeRan by its text, because agents before version 0.4 send no code.
func legacyHasRun(err error) bool {
	refusal, ok := errors.AsType[*api.Error](err)
	if !ok || refusal.StatusCode != http.StatusConflict {
		return false
	}
	return strings.HasSuffix(refusal.Message(), "has run, or another node is running it")
}

package confine

import (
	"reflect"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/clip"
	"github.com/yacron2/yacron2/scheduler/history"
)

// maxItems is the length of the longest list or map in a record.
const maxItems = 4096

// bound applies one rule to every field of the value that a pointer refers to: times are moved into the range that can be
// stored, texts are cut to history.MaxText bytes, and lists are cut to maxItems. A field of any other type than these,
// numbers and booleans is cleared.
func bound(pointer any) { boundValue(reflect.ValueOf(pointer).Elem()) }

func boundValue(v reflect.Value) {
	if !v.CanSet() { // JSON does not fill unexported fields.
		return
	}
	switch kind := v.Kind(); {
	case kind == reflect.Bool, v.CanInt(), v.CanUint(), v.CanFloat():
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(boundTime(v.Interface().(time.Time))))
	case v.Type() == reflect.TypeFor[[]byte]():
		v.SetLen(min(v.Len(), history.MaxAnnotationData))
	case v.Type() == reflect.TypeFor[api.Labels](): // Its decoder fills an unexported field.
		labels := v.Interface().(api.Labels).Map()
		bound(&labels)
		v.Set(reflect.ValueOf(api.LabelsOf(labels)))
	case kind == reflect.String:
		v.SetString(cut(v.String(), history.MaxText))
	case kind == reflect.Pointer:
		boundValue(v.Elem())
	case kind == reflect.Struct:
		for i := range v.NumField() {
			boundValue(v.Field(i))
		}
	case kind == reflect.Slice:
		v.SetLen(min(v.Len(), maxItems))
		fallthrough
	case kind == reflect.Array:
		for i := range v.Len() {
			boundValue(v.Index(i))
		}
	case kind == reflect.Map && v.Type().Key().Kind() == reflect.String:
		boundMap(v)
	default:
		v.SetZero()
	}
}

func boundMap(v reflect.Value) {
	for i, key := range v.MapKeys() {
		var item reflect.Value // The zero value deletes the key.
		if i < maxItems && key.Len() <= history.MaxText {
			item = reflect.New(v.Type().Elem()).Elem()
			item.Set(v.MapIndex(key))
			boundValue(item)
		}
		v.SetMapIndex(key, item)
	}
}

func boundTime(t time.Time) time.Time {
	switch epoch := time.Unix(0, 0).UTC(); {
	case t.IsZero():
		return time.Time{}
	case t.Before(epoch):
		return epoch
	case t.After(history.LatestTime):
		return history.LatestTime
	}
	return t
}

// cut shortens a text to a number of bytes, including the ellipsis that marks the cut.
func cut(text string, limit int) string {
	const ellipsis = "…"
	if len(text) <= limit {
		return text
	}
	return clip.Text(text, limit-len(ellipsis), ellipsis)
}

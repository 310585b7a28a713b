package confine

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// checkBounded puts an excessive value into each field of v in turn, and checks that apply corrects it.
func checkBounded(t *testing.T, path string, v reflect.Value, apply func()) {
	_, decodesItself := v.Addr().Interface().(json.Unmarshaler)
	switch v.Interface().(type) {
	case api.Instant, api.NullString:
		decodesItself = false
	case api.Labels:
		var labels map[string]string
		checkBounded(t, path, reflect.ValueOf(&labels).Elem(), func() {
			v.Set(reflect.ValueOf(api.LabelsOf(labels)))
			apply()
			labels = v.Interface().(api.Labels).Map()
		})
		return
	case time.Time:
		for _, year := range []int{-1, 10_000} {
			v.Set(reflect.ValueOf(time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)))
			apply()
			if got := v.Interface().(time.Time); got.Unix() < 0 || got.After(history.LatestTime) {
				t.Errorf("%s can be %v", path, got)
			}
		}
		return
	}
	switch kind := v.Kind(); {
	case path == "Annotation.Data": // It is decoded, and checked by the kind of the annotation.
	case decodesItself:
		t.Errorf("%s has its own JSON decoder: make sure that bound covers it", path)
	case kind == reflect.Bool, v.CanInt(), v.CanUint(), v.CanFloat():
	case kind == reflect.String:
		v.SetString(strings.Repeat("é", history.MaxText))
		apply()
		if v.Len() == 0 || v.Len() > history.MaxText {
			t.Errorf("%s has %d bytes", path, v.Len())
		}
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		checkBounded(t, path, v.Elem(), apply)
	case kind == reflect.Struct:
		for field, value := range v.Fields() {
			if !field.IsExported() {
				t.Fatalf("bound cannot reach %s.%s", path, field.Name)
			}
			checkBounded(t, path+"."+field.Name, value, apply)
		}
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), history.MaxAnnotationData+1, history.MaxAnnotationData+1))
		apply()
		if v.Len() > history.MaxAnnotationData {
			t.Errorf("%s has %d items", path, v.Len())
		}
		v.SetLen(1)
		fallthrough
	case kind == reflect.Array:
		checkBounded(t, path, v.Index(0), apply)
	case kind == reflect.Map && v.Type().Key() == reflect.TypeFor[string]():
		key, item := reflect.ValueOf("key"), reflect.New(v.Type().Elem()).Elem()
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.ValueOf(strings.Repeat("x", history.MaxText+1)), item)
		checkBounded(t, path, item, func() {
			v.SetMapIndex(key, item)
			apply()
			item.Set(v.MapIndex(key))
		})
		if v.Len() > 1 {
			t.Errorf("%s can have a long key", path)
		}
	default:
		t.Errorf("%s has the type %v, which bound does not cover", path, v.Type())
	}
}

func TestEachFieldIsBounded(t *testing.T) {
	values := map[string]any{"Run": new(history.Run), "Missed": new(history.Missed), "Alarm": new(history.Alarm), "Annotation": new(history.Annotation)}
	for kind, rule := range annotationKinds {
		if rule != nil {
			values[kind] = rule.newData()
		}
	}
	for name, pointer := range values {
		checkBounded(t, name, reflect.ValueOf(pointer).Elem(), func() { bound(pointer) })
	}
}

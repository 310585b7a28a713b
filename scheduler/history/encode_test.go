package history

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// draw gives some fields of a struct a value. It finds them by reflection, so the encoder cannot miss a new one.
func draw(t *rapid.T, v reflect.Value) {
	for i := range v.NumField() {
		switch field := v.Field(i); {
		case !field.CanSet() || rapid.Bool().Draw(t, "zero"):
		case field.Type() == reflect.TypeFor[time.Time]():
			at := time.Unix(rapid.Int64Range(0, 1<<38).Draw(t, "seconds"), rapid.Int64Range(0, 1e9).Draw(t, "nanoseconds"))
			field.Set(reflect.ValueOf(at.In(time.FixedZone("", 60*rapid.IntRange(-600, 600).Draw(t, "zone")))))
		case field.Kind() == reflect.String:
			field.SetString(rapid.OneOf(rapid.String(), rapid.SampledFrom([]string{"plain", "a\xffb", "<\u2028", "\x7f"})).Draw(t, "text"))
		case field.Kind() == reflect.Bool:
			field.SetBool(true)
		case field.CanInt():
			field.SetInt(rapid.Int64().Draw(t, "number"))
		case field.CanUint():
			field.SetUint(rapid.Uint64().Draw(t, "number"))
		case field.Kind() == reflect.Pointer:
			field.Set(reflect.New(field.Type().Elem()))
		case field.Kind() == reflect.Slice:
			field.Set(reflect.MakeSlice(field.Type(), rapid.IntRange(0, 2).Draw(t, "length"), 2))
		default:
			draw(t, field)
		}
	}
}

func TestAppendJSON(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var s Starting
		draw(t, reflect.ValueOf(&s).Elem())
		for _, value := range []any{&s, &s.Run, s.Run} {
			want, invalid := json.Marshal(value)
			got, err := AppendJSON([]byte("before"), value)
			if (err == nil) != (invalid == nil) || err == nil && string(got) != "before"+string(want) {
				t.Fatalf("got %s, %v\nwant %s, %v", got, err, want, invalid)
			}
		}
	})
}

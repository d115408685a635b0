package released

import (
	"reflect"
	"strings"
	"testing"
)

// typeOf gives the compiler the type that a constant has by itself.
func typeOf[T any](T) *T { return nil }

// Types that only a constant without a type fits.
type (
	someBool   bool
	someInt    int64
	someFloat  float64 //nolint:unused // released/freeze writes it where a release has such a constant
	someString string
)

// jsonNames expects fields of T under their names in JSON, each as "Field name".
func jsonNames[T any](t *testing.T, fields ...string) {
	t.Helper()
	for _, pair := range fields {
		name, want, _ := strings.Cut(pair, " ")
		field, _ := reflect.TypeFor[T]().FieldByName(name)
		if got, _, _ := strings.Cut(field.Tag.Get("json"), ","); got != want {
			t.Errorf("%s.%s is %q in JSON and was %q: keep the name, and add a field for another", reflect.TypeFor[T](), name, got, want)
		}
	}
}

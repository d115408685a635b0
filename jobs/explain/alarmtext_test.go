package explain

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/i18n"
)

func TestEachKindIsExplained(t *testing.T) {
	for _, kind := range AlarmKinds {
		key := i18n.KeyOf(kind)
		alarm := "n1: " + key.English + " 100%"
		text := Alarm(alarm)
		if !key.IsTranslated() || text.String() != alarm || !strings.HasPrefix(text.Chinese(), key.Chinese()) || !strings.Contains(text.Chinese(), alarm) {
			t.Errorf("%s: got %q and %q", kind, text, text.Chinese())
		}
	}
}

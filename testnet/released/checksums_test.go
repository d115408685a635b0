package released

import (
	"testing"

	"github.com/risknet/risknet/internal/testkit/frozensums"
)

// The other tests prove nothing if the frozen files were changed together with the code.
func TestFrozenFilesAreUnchanged(t *testing.T) {
	if err := frozensums.Verify("../.."); err != nil {
		t.Error(err)
	}
}

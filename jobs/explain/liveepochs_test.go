package explain_test

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

// An epoch is the numbered period in which one key is used to hash identifiers.
func TestOnlyNextEpochOpensAndOnlyOldestCloses(t *testing.T) {
	for _, c := range []struct {
		openEpochs            []uint32
		epoch                 risk.Epoch
		openError, closeError string // substring of the error; empty for success
	}{
		{[]uint32{1}, 1, "epoch 1 is already open", "epoch 1 is the only open epoch"},
		{[]uint32{1}, 2, "", "epoch 2 is not open"},
		{[]uint32{1}, 3, "the next epoch is 2", "epoch 3 is not open"},
		{[]uint32{1, 2}, 1, "epoch 1 is already open", ""},
		{[]uint32{1, 2}, 2, "epoch 2 is already open", "the older of the two open epochs can be closed; that is epoch 1"},
		{[]uint32{1, 2}, 3, "epochs 1 and 2 are open, and at most two can be open at a time; once every institution has reimported its lists with the newer key, run risknet epoch close --number 1", "epoch 3 is not open"},
		{[]uint32{2}, 1, "the next epoch is 3, not 1", "epoch 1 is not open"},
	} {
		network := &apiv1.NetworkResponse{Epochs: c.openEpochs}
		for action, result := range map[string]struct {
			err  error
			want string
		}{"open": {explain.VerifyEpochCanOpen(network, c.epoch), c.openError}, "close": {explain.VerifyEpochCanClose(network, c.epoch), c.closeError}} {
			if (result.err == nil) != (result.want == "") || result.err != nil && !strings.Contains(result.err.Error(), result.want) {
				t.Errorf("%s epoch %d while %v are open: got error %v, want %q", action, c.epoch, c.openEpochs, result.err, result.want)
			}
		}
	}
}

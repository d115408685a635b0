package explain

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// VerifyEpochCanOpen returns an error if the network would refuse to open the epoch. An epoch is
// the period during which one key is used to hash identifiers. Errors start with "number", the
// name of the command-line flag that selects the epoch.
func VerifyEpochCanOpen(network *apiv1.NetworkResponse, epoch risk.Epoch) error {
	openEpochs := network.Epochs
	if len(openEpochs) == 0 {
		return nil // no network yet; the node rejects the command itself
	}
	oldest, next := slices.Min(openEpochs), slices.Max(openEpochs)+1
	switch {
	case slices.Contains(openEpochs, uint32(epoch)):
		return problem.Errorf("number: epoch %d is already open; see epoch list", epoch)
	case len(openEpochs) >= risk.MaxLiveEpochs:
		return problem.Errorf("number: epochs %d and %d are open, and at most two can be open at a time; once every institution has reimported its lists with the newer key, run risknet epoch close --number %d", oldest, next-1, oldest)
	case uint32(epoch) != next:
		return problem.Errorf("number: the next epoch is %d, not %d", next, epoch)
	}
	return nil
}

// VerifyEpochCanClose returns an error if the network would refuse to close the epoch.
func VerifyEpochCanClose(network *apiv1.NetworkResponse, epoch risk.Epoch) error {
	openEpochs := network.Epochs
	if len(openEpochs) == 0 {
		return nil
	}
	switch oldest := slices.Min(openEpochs); {
	case !slices.Contains(openEpochs, uint32(epoch)):
		return problem.Errorf("number: epoch %d is not open; see epoch list", epoch)
	case len(openEpochs) == 1:
		return problem.Errorf("number: epoch %d is the only open epoch, and checks need it to find identifiers; open epoch %d first (risknet epoch new, then epoch open)", epoch, epoch+1)
	case uint32(epoch) != oldest:
		return problem.Errorf("number: only the older of the two open epochs can be closed; that is epoch %d", oldest)
	}
	return nil
}

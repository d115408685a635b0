package client

import (
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Programs that support only protocol 1 or 2 must stop once the network uses a later protocol.
// From protocol 8 on, the new storage format stops them. Protocols 3 to 7 have no such effect, so
// RaiseProtocol adds a stop record: a record that these programs cannot parse.
const (
	firstStopRecordProtocol = 3
	lastStopRecordProtocol  = 7
)

// RaiseProtocol activates a protocol version and then adds the record that stops old programs; see
// [risk.StopOlderPrograms]. It returns the receipt of the last command.
//
// If the version is already active but the record is missing, for example after an interruption, it
// adds just the record.
func RaiseProtocol(ctx context.Context, node *Client, sender Sender, version uint32) (*apiv1.Receipt, error) {
	network, err := node.Network(ctx)
	if err != nil {
		return nil, err
	}
	command := &risk.RaiseProtocol{Version: version}
	var raiseReceipt *apiv1.Receipt
	var raiseErr error
	if network.Protocol < version {
		if raiseReceipt, raiseErr = sender.Do(ctx, command, nil, nil); raiseErr != nil && !isAddedToDraft(raiseErr) {
			return nil, raiseErr
		}
	}
	if protocol := max(network.Protocol, version); protocol >= firstStopRecordProtocol && protocol <= lastStopRecordProtocol {
		// The stop record takes the form of an update to the directory of institution codes. If the
		// directory is still at version 0, the record is missing.
		codes, err := node.InstitutionCodes(ctx)
		var receipt *apiv1.Receipt
		if err == nil && codes.Version == 0 {
			receipt, err = sender.Do(ctx, risk.StopOlderPrograms(), nil, nil)
		}
		switch {
		case err != nil && !isAddedToDraft(err):
			return nil, problem.Errorf("protocol %d is in force, but the record that stops old programs (protocols 1 and 2) may be missing; run the same command again: %w", protocol, err)
		case receipt != nil || err != nil:
			return receipt, err
		}
	}
	if network.Protocol < version {
		return raiseReceipt, raiseErr
	}
	return sender.Do(ctx, command, nil, nil) // the version is already active, so the network will refuse
}

package node

import (
	"errors"

	"github.com/risknet/risknet/node/escrows"
)

// openEscrows opens the escrow service. It shares a signing key and a clock with f.partners (the
// service that puts payouts on hold), so f.partners must already be open.
func (f *features) openEscrows(merchantFinder *escrows.Network, ready func() error) (err error) {
	holds := f.partners
	// holds.MembershipError returns an error if the institution has left the network.
	f.escrows, err = escrows.Open(holds.Env, f.shared, escrows.Dependencies{Merchants: merchantFinder, Inbox: f.inbox.Box, Holds: holds, Signer: holds.Signer, Ready: ready,
		IsPaused: f.losses.PausesEscrows,
		IsLive:   func() bool { return holds.IsLive() && holds.MembershipError() == nil },
		LedgerName: func() (string, error) {
			net, err := merchantFinder.Store.Network()
			if err != nil || net == nil {
				return "", errors.Join(err, errors.New("this node has not joined a network yet"))
			}
			return net.Origin, nil
		}})
	return err
}

package node

import (
	"errors"

	"github.com/risknet/risknet/node/escrows"
)

// openEscrows opens the service for escrows. It signs with the same key and uses the same clock as the service for
// holds, which must be open.
func (f *features) openEscrows(merchants *escrows.Network, ready func() error) (err error) {
	holds := f.partners
	f.escrows, err = escrows.Open(holds.Env, f.shared, escrows.Dependencies{Merchants: merchants, Inbox: f.inbox.Box, Holds: holds, Signer: holds.Signer, Ready: ready,
		IsLive: func() bool { return holds.IsLive() && holds.HasLeft() == nil },
		Origin: func() (string, error) {
			net, err := merchants.Store.Network()
			if err != nil || net == nil {
				return "", errors.Join(err, errors.New("this node knows no network yet"))
			}
			return net.Origin, nil
		}})
	return err
}

package node

import (
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/sys/pace"
	"github.com/risknet/risknet/internal/sys/trustedtime"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// base holds the fields shared by all components of a node. They are not reassigned while the node
// is open.
type base struct {
	cfg     config.Config
	env     Environment
	id      risk.ID
	network risk.Hash
	process process
	log     *slog.Logger
	now     func() time.Time
	creds   *identity.Credentials
	gate    consensus.Gate // lets tests cut the node's connections
	peers   *peers
	data    *dataDir

	trustedTime *trustedtime.Clock // limits deleting by age; nil until data is open
	pacer       *pace.Pacer        // for the scans that nobody waits for

	closing      chan struct{} // closed on shutdown, to end running calls
	simulateKill atomic.Bool   // shut down as if the process were killed
	fatal        chan error    // receives the error that stops the node
}

// stopIfTooOld stops the node if err indicates that this binary is too old for the data that its peers
// send. Otherwise the peers would resend that data forever.
func (b *base) stopIfTooOld(err error) {
	if _, tooOld := errors.AsType[*risk.TooOldError](err); tooOld {
		b.stop(err)
	}
}

// stop asks the node to shut down. Only the first error is kept.
func (b *base) stop(err error) {
	select {
	case b.fatal <- err:
	default:
	}
}

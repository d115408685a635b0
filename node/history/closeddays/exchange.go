package closeddays

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/risk"
)

// A closed day holds an institution's final payment totals for one day. It is stored on all of that
// institution's nodes, and on the nodes of the hub, the network's clearing house.
//
// If another node stores this institution's days, this node sends it any days that it is missing. Once
// after startup, this node also fetches its own missing days, in case its disk was replaced. The
// institution's own nodes are contacted by the node's copy loop, and all other nodes by Run.

const (
	retryInterval    = time.Minute // after a failed exchange with another institution
	exchangeInterval = time.Hour   // after a successful exchange
	callTimeout      = 10 * time.Second
)

// exchangeState is the progress of the exchange with one node.
type exchangeState struct {
	nextAtMillis atomic.Int64
	submissions  atomic.Uint64 // the Keeper's count before the last exchange
	hasFetched   atomic.Bool   // days were fetched from this peer since startup
}

// Run exchanges days with the hub's nodes until the context ends.
func (k *Keeper) Run(ctx context.Context) error {
	schedule := loop.Schedule{Every: retryInterval, Wake: k.wakeSignal}
	for range schedule.Rounds(ctx) {
		if err := k.exchangeWithHub(ctx); err != nil && ctx.Err() == nil {
			k.Log.Warn("cannot send closed days to other nodes", "error", err)
		}
	}
	return nil
}

// exchangeWithHub exchanges days with the nodes of other institutions. Only the hub's nodes accept.
func (k *Keeper) exchangeWithHub(ctx context.Context) error {
	nodes, err := k.Nodes()
	for _, peer := range nodes {
		if peer.Institution == k.Institution() || ctx.Err() != nil {
			continue
		}
		if err := k.exchangeIfDue(ctx, peer); err != nil {
			k.Log.Debug("cannot exchange closed days with a node yet", "node", peer.Name, "error", err)
		}
	}
	return err
}

// exchangeIfDue exchanges days with a node if a day was closed here since the last exchange, or if that
// exchange was an hour ago.
func (k *Keeper) exchangeIfDue(ctx context.Context, peer *risk.NodeRecord) error {
	stored, _ := k.exchanges.LoadOrStore(peer.Node, &exchangeState{})
	exchange := stored.(*exchangeState)
	now, submissions := k.Now(), k.submissions.Load()
	isDue := submissions != exchange.submissions.Load() || now.UnixMilli() >= exchange.nextAtMillis.Load()
	if !isDue && peer.Institution != k.Institution() { // the copy loop needs a sibling's answer each time
		return nil
	}
	conn, err := k.Dial(peer)
	if err != nil {
		return err
	}
	// An empty request shows whether the peer stores this institution's days. Sending the days right
	// away would tell other members when this institution closes its days.
	client := apiv1.NewFiguresClient(conn) // Figures is the API for closed days
	if _, err = offerDays(ctx, client, nil); !isDue {
		return err
	}
	if err == nil {
		err = k.exchangeWith(ctx, client, peer, exchange)
	}
	switch status.Code(err) {
	case codes.OK, codes.FailedPrecondition, codes.PermissionDenied: // the errors come from another member
		exchange.nextAtMillis.Store(now.Add(exchangeInterval).UnixMilli())
		exchange.submissions.Store(submissions)
	}
	return err
}

func (k *Keeper) exchangeWith(
	ctx context.Context, client apiv1.FiguresClient, node *risk.NodeRecord, exchange *exchangeState,
) error {
	tomorrow := k.Now().AddDate(0, 0, 1)
	if !exchange.hasFetched.Load() {
		if err := k.fetchAll(ctx, client, node.Institution, tomorrow); err != nil {
			return err
		}
		exchange.hasFetched.Store(true)
	}
	// List all days. No closed day is dated before EarlierTotalsDate.
	files, err := k.days.latestVersions(risk.EarlierTotalsDate, tomorrow.Format(time.DateOnly), k.Institution())
	if err != nil {
		return err
	}
	for chunk := range slices.Chunk(files, maxDaysPerRequest) {
		if err := k.send(ctx, client, chunk); err != nil {
			return err
		}
	}
	return nil
}

// send offers days to a peer without their contents, and then sends the days that the peer asks
// for.
func (k *Keeper) send(ctx context.Context, client apiv1.FiguresClient, files []dayFile) error {
	var headers []*apiv1.ClosedDay
	for _, file := range files {
		if day := k.days.read(file); day != nil {
			day.Sealed = nil
			headers = append(headers, day)
		}
	}
	wanted, err := offerDays(ctx, client, headers)
	for _, i := range wanted {
		if err == nil && int(i) < len(headers) {
			if day := k.days.read(files[slices.IndexFunc(files, func(f dayFile) bool { return f.date == headers[i].Date })]); day != nil {
				_, err = offerDays(ctx, client, []*apiv1.ClosedDay{day})
			}
		}
	}
	return err
}

// offerDays offers days to a peer, and returns the indexes of the days whose contents the peer
// needs.
func offerDays(ctx context.Context, client apiv1.FiguresClient, days []*apiv1.ClosedDay) (wanted []uint32, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	resp, err := client.KeepDays(ctx, &apiv1.KeepDaysRequest{Days: days})
	return resp.GetWanted(), err
}

// fetchAll fetches all days up to end. It starts at end and goes back to the earliest possible
// date, because reports include all-time totals.
func (k *Keeper) fetchAll(ctx context.Context, client apiv1.FiguresClient, peerInstitution string, end time.Time) error {
	for ; end.Format(time.DateOnly) >= risk.EarlierTotalsDate; end = end.AddDate(0, 0, -maxDaySpan) {
		if err := k.fetch(ctx, client, peerInstitution, end.AddDate(0, 0, 1-maxDaySpan).Format(time.DateOnly), end.Format(time.DateOnly)); err != nil {
			return err
		}
	}
	return nil
}

// fetch copies the missing days in a date range from a peer. If the peer belongs to another
// institution, fetch accepts only this institution's days.
func (k *Keeper) fetch(ctx context.Context, client apiv1.FiguresClient, peerInstitution, from, to string) error {
	localInstitution := k.Institution()
	listDays := func(after string) (*apiv1.ListDaysResponse, error) {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		return client.ListDays(ctx, &apiv1.ListDaysRequest{From: from, To: to, After: after})
	}
	_, err := loop.Pages("", listDays, func(page *apiv1.ListDaysResponse) (bool, error) {
		for _, day := range page.Days {
			if peerInstitution != localInstitution && day.Institution != localInstitution || k.validateDay(0, day) != nil {
				continue
			}
			if _, err := k.days.put(day); err != nil {
				return false, err
			}
		}
		return true, nil
	})
	return err
}

package closeddays

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// A closed day holds an institution's final payment totals for one day. It is stored on all of that
// institution's nodes, and on the nodes of the hub, the network's clearing house.
//
// Each node periodically contacts every other node. If the peer stores this institution's days, the
// node sends any days that the peer is missing. Once after startup, the node also fetches its own
// missing days, in case its disk was replaced.

const (
	retryInterval    = time.Minute // after a failed exchange
	exchangeInterval = time.Hour   // after a successful exchange
	callTimeout      = 10 * time.Second
)

type exchangeState struct {
	nextAt     time.Time
	hasFetched bool // days were fetched from this peer since startup
}

// Run exchanges days with other nodes until the context ends.
func (k *Keeper) Run(ctx context.Context) error {
	tick := time.NewTicker(retryInterval)
	defer tick.Stop()
	for {
		if err := k.exchangeAll(ctx); err != nil && ctx.Err() == nil {
			k.Log.Warn("cannot send closed days to other nodes", "error", err)
		}
		select {
		case <-k.wakeSignal:
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// exchangeAll exchanges days with each node whose next exchange is due.
func (k *Keeper) exchangeAll(ctx context.Context) error {
	now, hasNewDays := k.Now(), k.hasNewDays.Swap(false)
	nodes, err := k.Nodes()
	if err != nil {
		return err
	}
	for _, peer := range nodes {
		if peer.Node == k.ID || ctx.Err() != nil {
			continue
		}
		exchange := k.exchanges[peer.Node]
		if exchange == nil {
			exchange = &exchangeState{}
			k.exchanges[peer.Node] = exchange
		}
		if hasNewDays {
			exchange.nextAt = time.Time{}
		}
		if now.Before(exchange.nextAt) {
			continue
		}
		switch err := k.exchangeWith(ctx, peer, exchange); status.Code(err) {
		case codes.OK:
			exchange.nextAt = now.Add(exchangeInterval)
		case codes.FailedPrecondition, codes.Unimplemented, codes.PermissionDenied: // another member's node, or an older release
			exchange.nextAt = now.Add(exchangeInterval)
		default:
			k.Log.Debug("cannot exchange closed days with a node yet", "node", peer.Name, "error", err)
		}
	}
	return nil
}

// exchangeWith exchanges days with one peer. It first sends an empty request to learn whether the
// peer stores this institution's days. Sending the days right away would tell other members when
// this institution closes its days.
func (k *Keeper) exchangeWith(ctx context.Context, node *risk.NodeRecord, exchange *exchangeState) error {
	conn, err := k.Dial(node)
	if err != nil {
		return err
	}
	client := apiv1.NewFiguresClient(conn) // Figures is the API for closed days
	if _, err := offerDays(ctx, client, nil); err != nil {
		return err
	}
	tomorrow := k.Now().AddDate(0, 0, 1)
	if !exchange.hasFetched {
		if err := k.fetchAll(ctx, client, node.Institution, tomorrow); err != nil {
			return err
		}
		exchange.hasFetched = true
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
	for req := (&apiv1.ListDaysRequest{From: from, To: to}); ; {
		callCtx, cancel := context.WithTimeout(ctx, callTimeout)
		resp, err := client.ListDays(callCtx, req)
		cancel()
		if err != nil {
			return err
		}
		for _, day := range resp.Days {
			if peerInstitution != localInstitution && day.Institution != localInstitution || k.validateDay(0, day) != nil {
				continue
			}
			if _, err := k.days.put(day); err != nil {
				return err
			}
		}
		if req.After = resp.Next; req.After == "" {
			return nil
		}
	}
}

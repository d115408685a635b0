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

// An institution's closed days (days whose payment totals are final) are stored at all of its nodes and at
// the hub's nodes. So a node asks each other node whether that node stores them. Once after each start, it
// then fetches the days that this node lacks, for example because its disk is new. It also sends the days
// that the other node lacks, for example because that node was down.

const (
	retryInterval    = time.Minute // between attempts to reach a node that does not answer
	exchangeInterval = time.Hour   // between two exchanges with a node, whose disk may be new
	callTimeout      = 10 * time.Second
)

// exchangeState is the state of the exchange with another node.
type exchangeState struct {
	next    time.Time // no exchange before this time
	fetched bool      // this node has fetched days since its start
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
	for _, record := range nodes {
		if record.Node == k.ID || ctx.Err() != nil {
			continue
		}
		exchange := k.exchanges[record.Node]
		if exchange == nil {
			exchange = &exchangeState{}
			k.exchanges[record.Node] = exchange
		}
		if hasNewDays {
			exchange.next = time.Time{}
		}
		if now.Before(exchange.next) {
			continue
		}
		switch err := k.exchangeWith(ctx, record, exchange); status.Code(err) {
		case codes.OK:
			exchange.next = now.Add(exchangeInterval)
		case codes.FailedPrecondition, codes.Unimplemented, codes.PermissionDenied: // another member's node, or a node of an older version
			exchange.next = now.Add(exchangeInterval)
		default:
			k.Log.Debug("closed days wait for a node", "node", record.Name, "error", err)
		}
	}
	return nil
}

// exchangeWith exchanges days with a node. The first request names no day, because another member's node must not learn
// when this institution closes its days.
func (k *Keeper) exchangeWith(ctx context.Context, node *risk.PutNode, exchange *exchangeState) error {
	conn, err := k.Dial(node)
	if err != nil {
		return err
	}
	service := apiv1.NewFiguresClient(conn)
	if _, err := offerDays(ctx, service, nil); err != nil {
		return err
	}
	tomorrow := k.Now().AddDate(0, 0, 1)
	if !exchange.fetched {
		if err := k.fetchAll(ctx, service, node.Institution, tomorrow); err != nil {
			return err
		}
		exchange.fetched = true
	}
	files, err := k.days.newest(risk.EarlierTotalsDate, tomorrow.Format(time.DateOnly), k.Institution())
	if err != nil {
		return err
	}
	for part := range slices.Chunk(files, maxDaysAtOnce) {
		if err := k.send(ctx, service, part); err != nil {
			return err
		}
	}
	return nil
}

// send offers days to another node, and sends the days that the other node lacks.
func (k *Keeper) send(ctx context.Context, service apiv1.FiguresClient, files []dayFile) error {
	var offer []*apiv1.ClosedDay
	for _, file := range files {
		if day := k.days.read(file); day != nil {
			day.Sealed = nil
			offer = append(offer, day)
		}
	}
	wanted, err := offerDays(ctx, service, offer)
	for _, i := range wanted {
		if err == nil && int(i) < len(offer) {
			if day := k.days.read(files[slices.IndexFunc(files, func(f dayFile) bool { return f.date == offer[i].Date })]); day != nil {
				_, err = offerDays(ctx, service, []*apiv1.ClosedDay{day})
			}
		}
	}
	return err
}

// offerDays offers days to another node. wanted has the indexes of the days whose content the node
// lacks.
func offerDays(ctx context.Context, service apiv1.FiguresClient, days []*apiv1.ClosedDay) (wanted []uint32, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	out, err := service.KeepDays(ctx, &apiv1.KeepDaysRequest{Days: days})
	return out.GetWanted(), err
}

// fetchAll fetches the days of all years up to the given day, because reports have totals since launch.
func (k *Keeper) fetchAll(ctx context.Context, service apiv1.FiguresClient, nodeInstitution string, last time.Time) error {
	for ; last.Format(time.DateOnly) >= risk.EarlierTotalsDate; last = last.AddDate(0, 0, -maxDaySpan) {
		if err := k.fetch(ctx, service, nodeInstitution, last.AddDate(0, 0, 1-maxDaySpan).Format(time.DateOnly), last.Format(time.DateOnly)); err != nil {
			return err
		}
	}
	return nil
}

// fetch stores the days that this node lacks and another node has. It accepts all days from the institution's own
// nodes, and only the institution's own days from the hub's nodes.
func (k *Keeper) fetch(ctx context.Context, service apiv1.FiguresClient, nodeInstitution, from, until string) error {
	ownInstitution := k.Institution()
	for req := (&apiv1.ListDaysRequest{From: from, To: until}); ; {
		callCtx, cancel := context.WithTimeout(ctx, callTimeout)
		out, err := service.ListDays(callCtx, req)
		cancel()
		if err != nil {
			return err
		}
		for _, day := range out.Days {
			if nodeInstitution != ownInstitution && day.Institution != ownInstitution || k.validate(0, day) != nil {
				continue
			}
			if _, err := k.days.put(day); err != nil {
				return err
			}
		}
		if req.After = out.Next; req.After == "" {
			return nil
		}
	}
}

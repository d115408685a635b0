package main

import (
	"context"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/partner"
)

const (
	// The node is polled for delivery with exponential backoff between these two delays.
	initialPollDelay = 50 * time.Millisecond
	maxPollDelay     = time.Second
	// Polling stops if no request is delivered for stallTimeout. The shorter stallTimeoutWithReason
	// applies if the node gives a reason for every undelivered request.
	stallTimeoutWithReason = 2 * time.Second
	stallTimeout           = 15 * time.Second
)

// awaitDelivery waits until the partner institutions have received all hold requests, or until
// delivery stalls. The node keeps retrying any that remain.
func awaitDelivery(ctx context.Context, c *client.Client, holds []*apiv1.Hold) error {
	lastDelivery, delay := time.Now(), initialPollDelay
	for undelivered := undeliveredHolds(holds); len(undelivered) > 0; delay = min(2*delay, maxPollDelay) {
		stalledFor, maxWait := time.Since(lastDelivery), stallTimeoutWithReason
		for _, h := range undelivered {
			if h.Waits == "" { // the node gives no reason for the delay
				maxWait = stallTimeout
			}
		}
		if stalledFor > maxWait {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(delay):
		}
		if err := refreshHolds(ctx, c, undelivered); err != nil {
			return err
		}
		if stillUndelivered := undeliveredHolds(holds); len(stillUndelivered) < len(undelivered) {
			undelivered, lastDelivery = stillUndelivered, time.Now()
		}
	}
	return nil
}

// undeliveredHolds returns the unanswered requests that the partners have not received yet.
func undeliveredHolds(holds []*apiv1.Hold) (undelivered []*apiv1.Hold) {
	for _, h := range holds {
		if h.State == partner.Asked && !h.Delivered {
			undelivered = append(undelivered, h)
		}
	}
	return undelivered
}

// refreshHolds updates holds in place with their current state. Every change moves a hold to a
// higher cursor, so it suffices to read from the lowest known cursor.
func refreshHolds(ctx context.Context, c *client.Client, holds []*apiv1.Hold) error {
	byID, minCursor := map[string]*apiv1.Hold{}, holds[0].Cursor
	for _, h := range holds {
		byID[h.Id], minCursor = h, min(minCursor, h.Cursor)
	}
	req := &apiv1.ListHoldsRequest{Direction: "sent", After: max(minCursor, 1) - 1}
	if len(holds) == 1 {
		req = &apiv1.ListHoldsRequest{Id: holds[0].Id}
	}
	return c.Holds(ctx, req, func(h *apiv1.Hold) error {
		if old := byID[h.Id]; old != nil {
			old.Cursor, old.State, old.Delivered = h.Cursor, h.State, h.Delivered
			old.Waits, old.WaitsInChinese = h.Waits, h.WaitsInChinese
		}
		return nil
	})
}

// undeliveredHoldsText describes how many requests are undelivered, and why. It returns "" if there are
// none.
func undeliveredHoldsText(undelivered []*apiv1.Hold) string {
	if len(undelivered) == 0 {
		return ""
	}
	reason := holdDelayText(undelivered[len(undelivered)-1])
	if reason == "" {
		reason = cli.Tr("%s has not received the request", undelivered[0].Partner)
	}
	return cli.Tr(", %s not delivered yet, and your node keeps trying: %s", cli.FormatCount(len(undelivered)), cli.OneLine(reason))
}

package desk

import (
	"context"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/desk/webhook"
	"github.com/risknet/risknet/internal/sys/loop"
)

// announceInterval is how soon the webhook hears of something new.
const announceInterval = 5 * time.Second

func (d *Desk) openWebhook() error {
	if d.Config.Webhook.URLFile == "" {
		return nil
	}
	d.webhook = &webhook.Poster{Config: d.Config.Webhook, Origin: d.Config.People.URL}
	_, err := d.webhook.Address()
	return err
}

// announce runs by itself, so that a dead webhook delays nothing.
func (d *Desk) announce(ctx context.Context) error {
	if d.webhook == nil {
		return nil
	}
	var lastErr error
	var tasks []webhook.Item
	for range (&loop.Schedule{Pause: announceInterval}).Rounds(ctx) {
		if current, err := d.urgentTasks(ctx); err == nil { // watch reports a node that is down
			tasks = current
		}
		d.webhook.Announce(ctx, append(d.waitingProposals(), tasks...), d.Now())
		d.logChange(ctx, "the webhook", &lastErr, d.webhook.Err())
	}
	return nil
}

func (d *Desk) urgentTasks(ctx context.Context) (items []webhook.Item, err error) {
	err = d.node.Inbox(ctx, 0, []string{"new"}, func(e *apiv1.InboxEntry) error {
		if item, isUrgent := webhook.OfEntry(e, d.Now()); isUrgent {
			items = append(items, item)
		}
		return nil
	})
	return items, err
}

func (d *Desk) waitingProposals() (items []webhook.Item) {
	for _, p := range d.team.Proposals.All() {
		if p.IsWaiting() {
			items = append(items, webhook.OfProposal(p))
		}
	}
	return items
}

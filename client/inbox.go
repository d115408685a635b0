package client

import (
	"context"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
)

// Inbox calls visit once for each inbox entry that changed after the cursor. From protocol 11, a node
// that did not issue the cursor starts from the beginning, so a failover skips nothing.
func (c *Client) Inbox(ctx context.Context, after uint64, states []string, visit func(*apiv1.InboxEntry) error) error {
	fetch := func(after uint64) ([]*apiv1.InboxEntry, bool, error) {
		page, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListInboxResponse, error) {
			return apiv1.NewInboxClient(conn).ListInbox(ctx, &apiv1.ListInboxRequest{After: after, States: states})
		})
		return page.GetEntries(), page.GetMore(), err
	}
	return visitChanges(after, fetch, visit)
}

// FollowInbox is like [Client.Inbox], but then waits for new entries until ctx is done. It
// reconnects if the node becomes unreachable.
func (c *Client) FollowInbox(
	ctx context.Context, after uint64, states []string, visit func(*apiv1.InboxEntry) error,
) error {
	open := func(ctx context.Context, conn grpc.ClientConnInterface, after uint64) (grpc.ServerStreamingClient[apiv1.InboxEntry], error) {
		return apiv1.NewInboxClient(conn).WatchInbox(ctx, &apiv1.ListInboxRequest{After: after, States: states})
	}
	reader := cursorReader[apiv1.InboxEntry]{open: open, cursor: (*apiv1.InboxEntry).GetCursor}
	return reader.read(ctx, c, after, true, visit)
}

// HandleEntry assigns an inbox entry or records its result. Personal numbers in the By field are
// masked.
func (c *Client) HandleEntry(ctx context.Context, request *apiv1.HandleEntryRequest) (*apiv1.InboxEntry, error) {
	if masked := mask.Text(request.By); masked != request.By {
		request = proto.CloneOf(request)
		request.By = masked
	}
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.InboxEntry, error) {
		return apiv1.NewInboxClient(conn).HandleEntry(ctx, request)
	})
}

// EntryHandler is the part of [Client] that [CloseEntry] needs.
type EntryHandler interface {
	HandleEntry(context.Context, *apiv1.HandleEntryRequest) (*apiv1.InboxEntry, error)
	TellOfEntry(ctx context.Context, entry *apiv1.InboxEntry, measure risk.Advice, result string) (shared bool, err error)
}

// CloseEntry marks an entry as done. measure is the action taken, and request.Result is the finding.
// If either is set, CloseEntry first publishes it to the network. Publishing cannot be undone, so a
// dry run checks beforehand that the node will accept the update.
func CloseEntry(
	ctx context.Context, handler EntryHandler, request *apiv1.HandleEntryRequest, measure risk.Advice,
) (*apiv1.InboxEntry, error) {
	if measure != 0 || request.Result != "" {
		dryRun := proto.CloneOf(request)
		dryRun.DryRun = true
		entry, err := handler.HandleEntry(ctx, dryRun)
		if err != nil {
			return nil, err
		}
		// A merchant that changes acquirer gets a new number. A link lists that number.
		if measure != 0 && entry.IsLink {
			return nil, problem.Errorf("action: the listing is a link, so sharing an action would connect your reporter id to the merchant's number in the ledger; omit the action")
		}
		if measure != 0 && !IsSharedEntry(entry) {
			return nil, problem.Errorf("action: %s; omit the action", whyNotShared(entry))
		}
		if _, err := handler.TellOfEntry(ctx, entry, measure, request.Result); err != nil {
			return nil, err
		}
	}
	return handler.HandleEntry(ctx, request)
}

// notSharedReasons explains, by entry type, why a measure cannot be shared with other institutions.
var notSharedReasons = func() map[string]i18n.Text {
	ownReason := i18n.Textf("the listing is your institution's own, and actions are shared only for other institutions' listings")
	complaintReason := i18n.Textf("for a complaint, other institutions see the response, not your action")
	endedReason := i18n.Textf("the subject is no longer listed, so your action is not shared")
	manyReason := i18n.Textf("the entry is about many listings; report your actions with risknet feedback")
	return map[string]i18n.Text{
		// The keys are values of InboxEntry.What. Some are not obvious:
		//   - word_lost_weight: our reports now count for less.
		//   - rules_braked, members_braked: a rule change was reverted automatically.
		"subject_cleared": endedReason, "report_lifted": ownReason, "report_suspended": ownReason, "report_resumed": ownReason,
		"complaint_waits": complaintReason, "complaint_late": complaintReason, "complaint_moved": complaintReason, "complaint_ended": complaintReason,
		"rules_changed": i18n.Textf("a rule change is not about a listing"), "payments_cleared": endedReason, "payments_passed": manyReason, "subject_listed": manyReason, "subject_suspended": manyReason, "reports_undone": ownReason, "word_lost_weight": ownReason,
		"payments_stopped": i18n.Textf("the entry is about many payments"), "payments_can_go_on": i18n.Textf("the payments were stopped by rules, not by a listing"), "listings_doubted": i18n.Textf("the entry is about a whole import"), "import_hits_payees": ownReason,
		"rules_braked": i18n.Textf("a rule change is not about a listing"), "members_braked": i18n.Textf("a rule change is not about a listing"), "rule_refuses_good_customers": i18n.Textf("the entry is about a rule, not a listing"),
		"token_key_new":       i18n.Textf("a new token key is not about a listing"),
		"token_key_closed":    i18n.Textf("a new token key is not about a listing"),
		"exceptions_unneeded": i18n.Textf("exceptions are private to your institution"),
		"own_control_ending":  i18n.Textf("exceptions are private to your institution"),
		"own_control_ended":   i18n.Textf("exceptions are private to your institution"),
		"own_rules_braked":    i18n.Textf("a rule change is not about a listing"),
		"rules_altered":       i18n.Textf("the entry is about a rule, not a listing"),
		"outcomes_unmatched":  i18n.Textf("the entry is about outcomes, not a listing"),
		"own_rules_lost":      i18n.Textf("a rule change is not about a listing"),
	}
}()

// IsSharedEntry reports whether measures and findings on this entry are shared with other
// institutions. The entry must be about one current listing that another institution reported.
// Entries about a whole import are not shared. Neither are entries with IsLink set, because the
// ledger would then reveal the merchant's new acquirer.
func IsSharedEntry(entry *apiv1.InboxEntry) bool {
	return entry.GetUndoTo() == 0 &&
		!entry.GetIsLink() &&
		slices.Contains([]string{"subject_listed", "subject_suspended", "payments_passed"}, entry.GetWhat())
}

// TellOfEntry publishes our measure and finding on the entry's listing. It returns false and does
// nothing if [IsSharedEntry] is false.
func (c *Client) TellOfEntry(
	ctx context.Context, entry *apiv1.InboxEntry, measure risk.Advice, result string,
) (shared bool, err error) {
	if !IsSharedEntry(entry) {
		return false, nil
	}
	id, err := risk.ParseItemID(entry.Listing)
	if err != nil {
		return false, err
	}
	finding := risk.FindingResult(0)
	if result != "" {
		if finding, err = risk.ParseFindingResult(result); err != nil {
			return false, err
		}
	}
	author, err := c.Author(ctx)
	if err != nil {
		return false, err
	}
	if finding != 0 {
		receipt, err := SendFinding(ctx, author, finding, id)
		if outcomes := receipt.GetOutcomes(); len(outcomes) == 1 && outcomes[0].Refusal == risk.NotPermitted.String() {
			return false, nil // the listing is the institution's own, so the result stays in its inbox
		}
		if err != nil {
			return false, err
		}
	}
	if measure != 0 {
		_, err = SendFeedback(ctx, author, measure, id)
	}
	return err == nil, err
}

// maxWatchedTokens is the maximum number of tokens in one message.
const maxWatchedTokens = 50_000

// WatchSubjects asks our node to create an inbox entry whenever one of these subjects is
// listed. It replaces all watched subjects of that kind, and returns their new count.
func (c *Client) WatchSubjects(
	ctx context.Context, kind risk.Kind, tokens []*apiv1.AskedToken,
) (watched uint64, err error) {
	return c.watch(ctx, kind, len(tokens), func(i int) *apiv1.AskedToken { return tokens[i] })
}

// WatchTokens is like [Client.WatchSubjects], for the tokens that [Client.ReadTokens] returns.
func (c *Client) WatchTokens(
	ctx context.Context, kind risk.Kind, tokens []risk.TokenLookup,
) (watched uint64, err error) {
	return c.watch(ctx, kind, len(tokens), func(i int) *apiv1.AskedToken { return watchedToken(kind, tokens[i]) })
}

func (c *Client) watch(
	ctx context.Context, kind risk.Kind, count int, tokenAt func(i int) *apiv1.AskedToken,
) (watched uint64, err error) {
	isRelated := func(t *apiv1.AskedToken) bool {
		return t.GetKind() != "" && t.Kind == risk.RelatedKind(kind).String()
	}
	var total uint64
	for i := range count {
		if !isRelated(tokenAt(i)) {
			total++
		}
	}
	var subject *apiv1.AskedToken
	for next, isFirst := 0, true; isFirst || next < count; isFirst = false {
		request := &apiv1.WatchSubjectsRequest{Anew: isFirst, Kind: kind.String(), Total: total}
		for end := min(count, next+maxWatchedTokens); next < end; next++ {
			if t := tokenAt(next); isRelated(t) {
				request.Related = append(request.Related, &apiv1.RelatedToken{Subject: subject.GetToken(), Token: t.Token})
			} else {
				subject, request.Tokens = t, append(request.Tokens, t)
			}
		}
		out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.WatchSubjectsResponse, error) {
			return apiv1.NewInboxClient(conn).WatchSubjects(ctx, request)
		})
		if err != nil && !isFirst {
			return watched, problem.Errorf("watch: only %d of %d subjects are watched; submit the whole list again: %w", watched, total, err)
		}
		if err != nil {
			return watched, problem.InField("watch", err)
		}
		watched = out.Watched
	}
	return watched, nil
}

// whyNotShared says why an action on an entry is not shared.
func whyNotShared(entry *apiv1.InboxEntry) i18n.Text {
	if reason, isKnown := notSharedReasons[entry.What]; isKnown {
		return reason
	}
	return i18n.Textf("the entry is not about another institution's listing")
}

// WatchAlerts passes the node's alerts to handle, in order, starting after the given cursor. If follow is set, it
// then waits for new alerts until ctx is done. After a disconnect it resumes at the next alert, so no alert is
// delivered twice. It never fails over, because each node has its own alerts.
func (c *Client) WatchAlerts(ctx context.Context, after uint64, follow bool, handle func(*apiv1.Alert) error) error {
	open := func(ctx context.Context, conn grpc.ClientConnInterface, after uint64) (grpc.ServerStreamingClient[apiv1.Alert], error) {
		return apiv1.NewAlertsClient(conn).WatchAlerts(ctx, &apiv1.WatchAlertsRequest{After: after, Follow: follow})
	}
	reader := cursorReader[apiv1.Alert]{open: open, cursor: (*apiv1.Alert).GetCursor}
	return reader.read(ctx, c, after, follow, handle)
}

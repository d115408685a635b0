package brake

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

const (
	// reportRetention is how long a report is kept, both in the sender's queue and at the hub.
	reportRetention = 7 * 24 * time.Hour
	callTimeout     = 10 * time.Second
	// retryDelay is the base delay between attempts. Each failure doubles the delay, up to an hour.
	retryDelay = 10 * time.Second
)

// errorLogger suppresses consecutive repeats of the same error.
type errorLogger struct{ lastText string }

func (l *errorLogger) logOnce(log *slog.Logger, message string, err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	if text != "" && text != l.lastText {
		log.Warn(message, "error", err)
	}
	l.lastText = text
}

// reportToHub sends queued reports to the hub, the institution that publishes the rules, until ctx
// is done. A report lists the rules that this institution has braked, that is, reverted to their
// previous version.
func (k *Keeper) reportToHub(ctx context.Context) {
	var errLog errorLogger
	backoff := retryDelay
	for {
		err := k.sendReports(ctx)
		if ctx.Err() != nil {
			return
		}
		errLog.logOnce(k.Log, "cannot report the braked rules to the hub", err)
		if backoff = min(2*backoff, time.Hour); err == nil {
			backoff = retryDelay
		}
		timer := time.NewTimer(backoff)
		select {
		case <-k.reportQueued:
		case <-timer.C:
		case <-ctx.Done():
		}
		timer.Stop()
	}
}

func (k *Keeper) sendReports(ctx context.Context) error {
	for r := range k.records.All() {
		if !strings.HasPrefix(r.ID, unsentPrefix) {
			continue
		}
		report := &apiv1.NoteBrakedRequest{}
		if err := report.UnmarshalVT([]byte(r.Value)); err != nil {
			return fmt.Errorf("brake: %w", err)
		}
		if err := k.sendToHub(ctx, report); err != nil && status.Code(err) != codes.InvalidArgument {
			return err
		}
		if err := k.records.Change(func() ([]shared.Record, error) {
			if current, ok := k.records.Get(r.ID); !ok || current.Value != r.Value {
				return nil, nil // the report changed in the meantime; keep it queued
			}
			return []shared.Record{{ID: r.ID, IsRemoved: true}}, nil
		}); err != nil {
			return err
		}
	}
	return nil
}

func (k *Keeper) sendToHub(ctx context.Context, report *apiv1.NoteBrakedRequest) error {
	if k.isHubNode() {
		return k.recordReport(k.Institution(), report)
	}
	nodes, err := k.hubNodes(ctx)
	if err != nil {
		return err
	}
	err = status.Error(codes.Unavailable, "no hub node is reachable")
	for _, node := range nodes {
		if err = k.sendToNode(ctx, node, report); err == nil || status.Code(err) == codes.InvalidArgument {
			break
		}
	}
	return err
}

func (k *Keeper) sendToNode(ctx context.Context, node *risk.NodeRecord, report *apiv1.NoteBrakedRequest) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	conn, err := k.Dial(node)
	if err != nil {
		return err
	}
	_, err = apiv1.NewBrakesClient(conn).NoteBraked(ctx, report)
	return err
}

// hubNodes returns the reachable nodes of the hub. It finds them by sending an empty report, which
// only hub nodes accept.
func (k *Keeper) hubNodes(ctx context.Context) ([]*risk.NodeRecord, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return env.FindHubNodes(k.Env, func(conn grpc.ClientConnInterface) (*apiv1.NoteBrakedResponse, error) {
		return apiv1.NewBrakesClient(conn).NoteBraked(ctx, &apiv1.NoteBrakedRequest{})
	})
}

func (k *Keeper) isHubNode() bool {
	net, err := k.state.Network()
	return err == nil && net != nil && k.Config.Reporter == net.Hub.String()
}

// NoteBraked records which rules another institution has braked. Only hub nodes accept this call. A
// request with RulesVersion 0 is a probe and records nothing.
func (k *Keeper) NoteBraked(ctx context.Context, report *apiv1.NoteBrakedRequest) (*apiv1.NoteBrakedResponse, error) {
	if !k.isHubNode() {
		return nil, status.Error(codes.FailedPrecondition, "this node does not belong to the hub")
	}
	if report.RulesVersion == 0 {
		return &apiv1.NoteBrakedResponse{}, nil
	}
	return &apiv1.NoteBrakedResponse{}, k.recordReport(k.Caller(ctx).Institution, report)
}

// recordReport stores an institution's report and updates the hub's inbox entry. Reports need no
// rate limit, because the hub keeps only one per institution and published rule set.
func (k *Keeper) recordReport(institution string, report *apiv1.NoteBrakedRequest) error {
	source, set, err := k.state.RuleSource(report.RulesVersion)
	if err != nil {
		return env.InternalError(err)
	}
	if set == nil {
		return status.Errorf(codes.Unavailable, "rules_version: this node does not have rule set %d yet; try again", report.RulesVersion)
	}
	parsed, err := rules.Parse(source)
	if err != nil {
		return env.InternalError(err)
	}
	if len(report.Rules) > len(parsed.Rules) { // bounds the size of the stored report
		return status.Errorf(codes.InvalidArgument, "rules: rule set %d has only %d rules, but the report lists %d; list each rule once", report.RulesVersion, len(parsed.Rules), len(report.Rules))
	}
	for _, id := range report.Rules {
		if !slices.ContainsFunc(parsed.Rules, func(r *rules.Rule) bool { return r.ID == id }) {
			return status.Errorf(codes.InvalidArgument, "rules: rule set %d has no rule %q", report.RulesVersion, id)
		}
	}
	idPrefix := fmt.Sprint(receivedReportPrefix, report.RulesVersion, "/")
	record, err := encodeRecord(idPrefix+institution, report, k.Now().Add(reportRetention).UnixMilli())
	if err != nil {
		return err
	}
	if err := k.records.Put(record); err != nil {
		return err
	}
	k.hubEntryMu.Lock()
	defer k.hubEntryMu.Unlock()
	combined, institutionCount := &apiv1.NoteBrakedRequest{RulesVersion: report.RulesVersion, AtMs: report.AtMs}, 0
	for r := range k.records.All() {
		memberReport := &apiv1.NoteBrakedRequest{}
		if !strings.HasPrefix(r.ID, idPrefix) || memberReport.UnmarshalVT([]byte(r.Value)) != nil {
			continue
		}
		institutionCount++
		combined.Rules, combined.AtMs = union(combined.Rules, memberReport.Rules), min(combined.AtMs, memberReport.AtMs)
	}
	slices.Sort(combined.Rules)
	return k.updateEntry(allInstitutionsEntryID, combined, k.Now().UnixMilli(), institutionCount)
}

// Package ownwrites lets the command line and the console wait until a second node has what a person
// has written. It covers an institution's own data, such as exceptions and holds, which a node
// acknowledges as soon as they are on its own disk.
package ownwrites

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// Warning is for a write that no second node has confirmed.
const Warning = "The change is saved, but no other node of your institution has confirmed a copy yet. " +
	"Until one has it, your other nodes work without the change, and it is lost if this node's disk fails. " +
	"Check your nodes with risknet cluster status."

// callTimeout is the node's wait of two seconds, and the time to connect.
const callTimeout = 3 * time.Second

// writeMethods lists the calls that change own data which the nodes copy.
var writeMethods = []string{
	apiv1.Attestations_AddIdentityCheck_FullMethodName,
	apiv1.Brakes_SwitchBrake_FullMethodName,
	apiv1.Drafts_KeepDrafts_FullMethodName,
	apiv1.Escrows_AddEscrowOrders_FullMethodName,
	apiv1.Escrows_ChangeEscrow_FullMethodName,
	apiv1.Escrows_ChangeEscrowOrders_FullMethodName,
	apiv1.Escrows_ConfirmDeliveries_FullMethodName,
	apiv1.Escrows_StartEscrow_FullMethodName,
	apiv1.Figures_KeepDays_FullMethodName,
	apiv1.Holds_AnswerHold_FullMethodName,
	apiv1.Holds_AnswerHoldGroup_FullMethodName,
	apiv1.Holds_AskHold_FullMethodName,
	apiv1.Holds_AskHolds_FullMethodName,
	apiv1.Holds_ChangeHold_FullMethodName,
	apiv1.Holds_WithdrawConcededHolds_FullMethodName,
	apiv1.Inbox_HandleEntry_FullMethodName,
	apiv1.Inbox_WatchSubjects_FullMethodName,
	apiv1.Links_AnswerLink_FullMethodName,
	apiv1.Links_RefuseLink_FullMethodName,
	apiv1.Links_WatchMerchants_FullMethodName,
	apiv1.Overrides_PutOverride_FullMethodName,
	apiv1.Overrides_PutOverrides_FullMethodName,
	apiv1.Overrides_RemoveOverride_FullMethodName,
	apiv1.Overrides_RemoveOverrides_FullMethodName,
	apiv1.OwnRules_ChangeOwnRules_FullMethodName,
	apiv1.Partners_SetAcceptance_FullMethodName,
	apiv1.Warnings_AnswerWarning_FullMethodName,
	apiv1.Warnings_SendWarning_FullMethodName,
}

type dryRunRequest interface{ GetDryRun() bool }

var (
	_ dryRunRequest = (*apiv1.AddEscrowOrdersRequest)(nil)
	_ dryRunRequest = (*apiv1.HandleEntryRequest)(nil)
)

// isWrite reports whether a call changes own data.
func isWrite(method string, req any) bool {
	switch req := req.(type) {
	case dryRunRequest:
		if req.GetDryRun() {
			return false
		}
	case *apiv1.OverrideBatch: // an empty batch only tests the permission
		return len(req.Overrides) > 0
	case *apiv1.KeepDraftsRequest: // the same call lists the drafts
		call := &apiv1.DraftsCall{}
		return call.UnmarshalVT(req.Call) == nil && (call.Put != nil || call.Remove != "")
	}
	return slices.Contains(writeMethods, method)
}

// Dial opens a new connection to a node. A command has closed its own connection before it waits.
type Dial func() (*grpc.ClientConn, error)

// Tracker records the nodes that have acknowledged a write. The zero value is ready for use, and it is
// safe for concurrent use.
type Tracker struct {
	nodes      sync.Map // a Dial by address
	lastSearch atomic.Pointer[search]
}

type trackerKey struct{}

// Track returns a context whose writes t records.
func (t *Tracker) Track(ctx context.Context) context.Context {
	return context.WithValue(ctx, trackerKey{}, t)
}

// Interceptor returns the option with which a connection reports its writes to the context's Tracker.
func Interceptor(dial Dial) grpc.DialOption {
	return grpc.WithChainUnaryInterceptor(func(
		ctx context.Context, method string, req, reply any,
		conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
	) error {
		err := invoke(ctx, method, req, reply, conn, options...)
		if t, isTracked := ctx.Value(trackerKey{}).(*Tracker); isTracked && err == nil && isWrite(method, req) {
			t.nodes.Store(conn.Target(), dial)
		}
		return err
	})
}

// Wait waits until a second node has the writes since the last call, and reports whether a person needs
// the [Warning]. It waits once for all writes, because an import makes thousands of calls.
func (t *Tracker) Wait(ctx context.Context) (needsWarning bool) {
	t.lastSearch.Store(nil)
	for address, dial := range t.nodes.Range {
		t.nodes.Delete(address)
		needsWarning = isUnconfirmed(ctx, dial.(Dial)) || needsWarning
	}
	return needsWarning
}

// isUnconfirmed reports whether a node says that no other node has its data. After an error it returns
// false, because the institution may have only one node.
func isUnconfirmed(ctx context.Context, dial Dial) bool {
	conn, err := dial()
	if err != nil {
		return false
	}
	defer conn.Close()
	return lacksConfirmation(ctx, conn)
}

func lacksConfirmation(ctx context.Context, conn grpc.ClientConnInterface) bool {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	response, _ := apiv1.NewSiblingsClient(conn).AwaitCopy(ctx, &apiv1.AwaitCopyRequest{})
	return response.GetUnconfirmed()
}

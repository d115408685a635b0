package node

import (
	"context"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
)

// editorDoors take a person's decision, or may remove protection. Programs only report their observations and
// actions. See also isDecision.
var editorDoors = []string{
	apiv1.Brakes_SwitchBrake_FullMethodName,
	apiv1.Overrides_PutOverride_FullMethodName,
	apiv1.Overrides_PutOverrides_FullMethodName,
	apiv1.Overrides_RemoveOverride_FullMethodName,
	apiv1.Overrides_RemoveOverrides_FullMethodName,
	apiv1.OwnRules_ChangeOwnRules_FullMethodName,
	apiv1.OwnLists_ImportOwnList_FullMethodName,
	apiv1.OwnLists_UndoOwnList_FullMethodName,
	apiv1.Holds_AskHold_FullMethodName,
	apiv1.Holds_AskHolds_FullMethodName,
	apiv1.Holds_ChangeHold_FullMethodName,
	apiv1.Holds_AnswerHoldGroup_FullMethodName,
	apiv1.Partners_SetAcceptance_FullMethodName,
	apiv1.Escrows_StartEscrow_FullMethodName,
	apiv1.Escrows_ChangeEscrow_FullMethodName,
	apiv1.Escrows_ConfirmDeliveries_FullMethodName,
	apiv1.Inbox_HandleEntry_FullMethodName,
	apiv1.Links_AnswerLink_FullMethodName,
	apiv1.Links_RefuseLink_FullMethodName,
}

// settlementDoors record the state of withheld funds. Adding an order is among them, because its amount is
// paid out later, and its paid_by names the institution that may confirm the delivery. None is a stream.
var settlementDoors = []string{
	apiv1.Holds_AnswerHold_FullMethodName,
	apiv1.Escrows_AddEscrowOrders_FullMethodName,
	apiv1.Escrows_ChangeEscrowOrders_FullMethodName,
}

// readerDoors make backups, or return payments that the caller has not named. See also isSearch.
var readerDoors = []string{
	apiv1.Cluster_Backup_FullMethodName,
	apiv1.Cluster_ConfirmBackup_FullMethodName,
	apiv1.OwnData_BackupOwnData_FullMethodName,
	apiv1.Activity_GetActivity_FullMethodName,
	apiv1.Trials_OpenTotal_FullMethodName,
	apiv1.Trials_TryRules_FullMethodName,
}

// isSearch reports whether a request lists decisions other than those of one transaction id. An id that is
// not UTF-8 may be truncated to nothing, which matches every decision.
func isSearch(request any) bool {
	filter, ok := request.(*apiv1.ListDecisionsRequest)
	return ok && (filter.TransactionId == "" || !utf8.ValidString(filter.TransactionId))
}

// isDecision reports whether a request needs an editor, although programs may use its door. For other answers to
// a hold, this depends on the hold's state; see [partner.HoldState.IsDecision].
func isDecision(request any) bool {
	switch r := request.(type) {
	case *apiv1.ChangeEscrowOrdersRequest: // a delivery or a removal releases the order's funds
		return r.Change != escrow.PaidOut && r.Change != escrow.Returned && r.Change != escrow.Refunded
	case *apiv1.AnswerHoldRequest:
		return r.Answer == partner.Allow || r.Answer == partner.Returned
	case *apiv1.AnswerWarningRequest:
		return r.Answer != partner.Seen
	case *apiv1.WatchSubjectsRequest:
		return r.Anew
	case *apiv1.WatchMerchantsRequest:
		return r.Anew
	case *apiv1.PassedToHubRequest:
		return len(r.Drop) > 0
	}
	return false
}

// requireNameForRequest is like requireName, for the doors at which the request decides. None is a stream.
func (a *access) requireNameForRequest(ctx context.Context, request any) error {
	switch {
	case isDecision(request):
		return a.requireEditor(callerOf(ctx))
	case isSearch(request):
		return a.requireReader(callerOf(ctx))
	}
	return nil
}

// requireName rejects an authorized caller if the door is open only to other certificate names.
func (a *access) requireName(caller identity.Identity, door string) error {
	switch {
	case slices.Contains(editorDoors, door):
		return a.requireEditor(caller)
	case slices.Contains(readerDoors, door):
		return a.requireReader(caller)
	case door == apiv1.Feed_ReadFeed_FullMethodName && !slices.Contains(a.cfg.FeedReaders, caller.Name):
		return problem.Errorf("certificate: %q may not read the feed of node %s; add this name to feed_readers in node.yaml, and restart the node",
			caller.Name, a.cfg.Name)
	}
	return nil
}

// requireEditor applies the setting "editors", which replaces the default editors.
func (a *access) requireEditor(caller identity.Identity) error {
	editors := a.cfg.Editors
	if slices.Contains(editors, caller.Name) || len(editors) == 0 && a.isDefaultEditor(caller) {
		return nil
	}
	if len(editors) == 0 {
		editors = a.defaultEditors()
	}
	return problem.Errorf("certificate: %q is not an editor on node %s, so it may not make this change; ask a risk officer, or use an editor's profile. To let this certificate release funds and change exceptions and rules, put `%s` into node.yaml on each of your nodes, and restart them",
		caller.Name, a.cfg.Name, settingLine("editors", editors, caller.Name))
}

// requireSettlementSystem applies the setting "settlement_systems" to the settlementDoors. Editors pass too.
func (a *access) requireSettlementSystem(caller identity.Identity, door string) error {
	systems := a.cfg.SettlementSystems
	if !slices.Contains(settlementDoors, door) || slices.Contains(systems, caller.Name) || a.requireEditor(caller) == nil {
		return nil
	}
	return problem.Errorf("certificate: %q is not a settlement system or an editor on node %s; keep withholding the funds. To let this certificate respond to holds and record escrow orders, put `%s` into node.yaml on each of your nodes, and restart them",
		caller.Name, a.cfg.Name, settingLine("settlement_systems", systems, caller.Name))
}

// requireReader rejects the institution's programs. Nodes search on behalf of callers whom they have
// authorized, and a guest finds only its own decisions.
func (a *access) requireReader(caller identity.Identity) error {
	if caller.Role == identity.RoleNode || !a.isOwnInstitution(caller) || a.isDefaultEditor(caller) {
		return nil
	}
	if slices.Contains(a.cfg.Editors, caller.Name) || slices.Contains(a.cfg.FeedReaders, caller.Name) {
		return nil
	}
	return problem.Errorf("certificate: %q may not make backups or search decisions on node %s; use an editor's profile. To let this certificate read all decisions, put `%s` into node.yaml on each of your nodes, and restart them",
		caller.Name, a.cfg.Name, settingLine("feed_readers", a.cfg.FeedReaders, caller.Name))
}

// settingLine returns the line of node.yaml that adds a name to a list.
func settingLine(key string, names []string, added string) string {
	return key + ": [" + strings.Join(append(slices.Clone(names), added), ", ") + "]"
}
